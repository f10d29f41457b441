paths:
  /api/v1/reload:
    post:
      summary: Reload the configuration file of this process. The response lists the changes that require a restart. Returns 422 if a file is invalid
      responses:
        "200": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Error"}
