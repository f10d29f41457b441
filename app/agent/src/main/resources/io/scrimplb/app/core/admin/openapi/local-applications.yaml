paths:
  /api/v1/local-applications:
    get:
      summary: The applications that scrimp add has added to this machine
      responses:
        "200":
          description: By name
          content:
            application/json:
              schema:
                type: object
                required: [applications]
                properties:
                  applications:
                    type: array
                    items:
                      type: object
                      required: [name, application]
                      properties:
                        name: {type: string}
                        application: {type: string, description: As the value of --app}
    post:
      summary: >-
        Add an application of this machine for good, as scrimp add does, or replace the added one of that name.
        Needs the Unix socket, or for a port the admin-token or an operator's session
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Confirm"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [application]
              properties:
                application: {type: string, description: As the value of --app}
            example: {application: "wiki=8082,example.com/wiki"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/local-applications/{name}:
    delete:
      summary: Remove such an application, or reopen the paths that are closed for a name. 409 if a file or a flag defines it
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Confirm"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    LocalChange:
      description: It is saved and in force, or with dry-run what it would do
      content:
        application/json:
          schema:
            type: object
            required: [effects, takes-away]
            properties:
              message: {type: string}
              urls: {type: array, items: {type: string}, description: Where clients reach an application that was added}
              notes: {type: array, items: {type: string}}
              replaces: {type: string, description: The application that had this name}
              let-in: {type: boolean, description: "True if a removal has removed nothing, but has let in the endpoints that were left out because of their filters"}
              effects: {$ref: "#/components/schemas/Effects"}
              takes-away: {$ref: "#/components/schemas/TakesAway"}
              needs-confirmation: {$ref: "#/components/schemas/NeedsConfirmation"}
