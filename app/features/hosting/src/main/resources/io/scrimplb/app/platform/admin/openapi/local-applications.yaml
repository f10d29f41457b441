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
                        application: {type: string, description: The application in the syntax of --app}
                        routes: {type: array, items: {type: string}}
                        targets: {type: array, items: {type: string}}
                        defined-in: {type: string, description: "A file, a container or a flag"}
                        editable: {type: boolean, description: Whether it has an application file that these calls can change}
    post:
      summary: >-
        Write an application file on this machine, as scrimp add does. For an existing application, only the given
        settings change. Requires the admin-token or an operator's session. A directory, list file, socket or unit can be set
        only through the Unix socket
      parameters:
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [application]
              properties:
                application: {type: string, description: "The application in the syntax of --app. For an existing application, the name is enough"}
                settings: {type: object, description: "Additional keys of the application. Each replaces the current value, and null removes it. Null for `password`, `login`, `allow` or `filters`, and any `protected-paths`, end the protection that they remove. If no protection is left and none is inherited, `public: true` is written, unless you name that key. Sending `public: true` also ends protection that was lost earlier"}
                revision: {type: string, description: The change fails with 412 unless the file still has this revision}
            example: {application: "wiki=8082,example.com/wiki"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/local-applications/{name}:
    get:
      summary: The file of an application. Requires the same permissions as a change. Returns 409 if the application is defined by a label, a flag or the configuration file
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
                  keys: {type: object, description: "The keys of this application, with all values as strings. Absent if the file is invalid"}
                  errors: {type: array, items: {type: string}, description: The errors in the file}
                  revision: {type: string}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: Replace the text of an application's file, as scrimp edit does. Returns 422 and changes nothing if the text is invalid
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: {type: string}
                revision: {type: string, description: The change fails with 412 unless the file still has this revision}
            example: {text: "{port: 8082, domains: example.com, paths: /wiki}"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Remove an application from its file. Returns 409 if the application is defined by a label, a flag or the configuration file
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
        - {$ref: "#/components/parameters/Comment"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/local-applications/{name}/check:
    get:
      summary: Check the endpoints, DNS records and certificates of an application. Takes up to 15 seconds
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
      responses:
        "200":
          description: The result
          content:
            application/json:
              schema:
                type: object
                required: [state, findings]
                properties:
                  state: {type: string, enum: [served, unverified, pending, faulty], description: The state is pending while a certificate is being obtained}
                  findings: {type: array, items: {type: string}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/local-changes/{id}/undo:
    post:
      summary: >-
        Undo the last change of an application or a document, in all places that it has written. This ends the protection
        that the change had added. Returns 409 if a place has been edited since. A change of a file or of several places can
        be undone only on the load balancer that made it
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}, description: "The change's event and its Link header have the whole path", example: 0d4e0c1f6b7a4c55a1b2c3d4e5f60718}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      responses:
        "200":
          description: The change was undone. With dry-run, that was only checked
          content:
            application/json:
              schema:
                type: object
                required: [message]
                properties:
                  message: {type: string}
                  notes: {type: array, items: {type: string}}
                  lost-protection: {$ref: "#/components/schemas/LostProtection"}
                  takeovers: {type: array, items: {type: string}}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    LocalChange:
      description: The change was saved and applied. With dry-run, it was only validated
      headers:
        Link: {description: "On a load balancer, the path of the call that undoes the change, with the relation undo", schema: {type: string}}
      content:
        application/json:
          schema:
            type: object
            properties:
              message: {type: string}
              urls: {type: array, items: {type: string}, description: Where clients reach an application that was added}
              local-https: {type: boolean, description: "True if a local name, such as nas.lan, is served over HTTPS"}
              notes: {type: array, items: {type: string}}
              replaces: {type: string, description: The former target and routes of the application}
              defined-in: {type: string, description: The file or document that defines the application}
              shared: {type: boolean, description: Whether a document of the shared configuration was saved}
              lost-protection: {$ref: "#/components/schemas/LostProtection"}
              takeovers: {type: array, items: {type: string}, description: "With dry-run, one line for each route that a redirect would take from a running application"}
  schemas:
    LostProtection:
      type: array
      description: With dry-run, the applications that would lose protection for some or all of their requests
      items:
        type: object
        required: [application, protection, widened]
        properties:
          application: {type: string}
          protection: {type: array, items: {type: string, enum: [password, login, client-certificate, allow, deny, refusal]}}
          widened: {type: boolean, description: "Whether protection that remains would admit another user, password, group or network"}
