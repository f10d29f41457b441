paths:
  /api/v1/local-applications:
    get:
      summary: The applications of this process, and where each one is defined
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
                        routes: {type: array, items: {type: string}}
                        targets: {type: array, items: {type: string}}
                        defined-in: {type: string, description: "A file, a container or a flag"}
                        editable: {type: boolean, description: Whether it has an application file that these calls can change}
    post:
      summary: >-
        Write the file of an application of this machine, as scrimp add does. For an existing name, only what is given changes.
        Needs the admin-token or an operator's session, and the Unix socket to set a directory, a socket or a unit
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
                application: {type: string, description: "As the value of --app. For an existing application, the name is enough"}
                settings: {type: object, description: "Further keys of the application. Each replaces the present value, and null removes it"}
                revision: {type: string, description: The change gets 412 unless the file still has this revision}
            example: {application: "wiki=8082,example.com/wiki"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/local-applications/{name}:
    get:
      summary: The file of an application. Needs the same rights as a change. 409 if a label, a flag or the configuration file defines it
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
      responses:
        "200":
          description: The file
          content:
            application/json:
              schema:
                type: object
                required: [name, defined-in, text, revision]
                properties:
                  name: {type: string}
                  defined-in: {type: string, description: The path of the file}
                  text: {type: string, description: "The whole file, which may define other applications too"}
                  keys: {type: object, description: "The keys of this application, with all values as strings. Absent if the file has a mistake"}
                  revision: {type: string}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: Replace the text of that file, as scrimp edit does. 422 if it has a mistake; the application then stays as it was
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Confirm"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: {type: string}
                revision: {type: string, description: The change gets 412 unless the file still has this revision}
            example: {text: "{port: 8082, domains: example.com, paths: /wiki}"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Remove an application from its file, or reopen the paths that are closed for a name. 409 if a label, a flag or the configuration file defines it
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
              replaces: {type: string, description: The former target and routes of the application}
              defined-in: {type: string, description: The file that was written}
              let-in: {type: boolean, description: "True if a removal has removed nothing, but has let in the endpoints that were left out because of their filters"}
              effects: {$ref: "#/components/schemas/Effects"}
              takes-away: {$ref: "#/components/schemas/TakesAway"}
              needs-confirmation: {$ref: "#/components/schemas/NeedsConfirmation"}
