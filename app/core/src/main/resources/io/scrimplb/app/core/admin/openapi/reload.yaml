paths:
  /api/v1/reload:
    post:
      summary: Read the configuration file of this process again. Names the changes that need a restart; 422 if a file has a mistake
      responses:
        "200": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Error"}
