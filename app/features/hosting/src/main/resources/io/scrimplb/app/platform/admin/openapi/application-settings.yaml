paths:
  /api/v1/application-settings/{name}:
    get:
      summary: >-
        The settings of an application as one object, wherever they are saved. Only the admin-token and an operator's
        session can see and change an application file
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
      responses:
        "200":
          description: What can be edited
          content:
            application/json:
              schema:
                type: object
                required: [settings, revision, editable, place, kind, text, has-shared-access, inherited]
                properties:
                  settings: {type: object, description: "The keys of its definition, if that is editable, and of the document `applications/NAME`"}
                  revision: {type: string}
                  editable: {type: boolean, description: Whether its target and its routes can be changed here}
                  fixed: {type: string, description: Why a definition on this machine cannot be edited}
                  place: {type: string, description: The file or document that has the text}
                  kind: {type: string, enum: [local-applications, static-backends, applications], description: The part of `/api/v1/reference` that describes the text}
                  text: {type: string, description: "Its definition as YAML, or else the document `applications/NAME`"}
                  access: {type: object, description: "On a load balancer, the lists as in `GET /api/v1/effective-config/{application}/access`"}
                  has-shared-access: {type: boolean, description: "Whether the document `applications/NAME` has a say in `password`, `login` and `allow`"}
                  inherited:
                    type: array
                    description: The filters that it has from other applications
                    items:
                      type: object
                      required: [kind, summary, from]
                      properties:
                        kind: {type: string}
                        summary: {type: string}
                        from: {type: string}
        default: {$ref: "#/components/responses/Error"}
    patch:
      summary: >-
        Add or change an application, as the console does. Each key is saved where its value in `settings` comes from. All
        places change, or none does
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
              properties:
                settings: {type: object, description: "The keys to change, as for `POST /api/v1/local-applications`"}
                target: {type: string, description: "A new target and routes, in the syntax of --app after the equals sign"}
                text: {type: string, description: "The whole new text, in place of `settings` and `target`"}
                revision: {type: string, description: "The change fails with 412 unless the application still has this revision. With `none`, it must not exist yet"}
                restore: {type: array, items: {type: string}, description: "The removed keys for which the definition's own value applies again"}
                other-machine: {type: boolean, description: "Saves only the settings of a new application, because another machine is about to define it"}
                take-over: {type: boolean, description: Lets a shared redirect take routes from a running application}
                verify: {type: boolean, description: "Takes the change back unless the application is served. A change of a file always does"}
                acme-email: {type: string, description: "Also turns on automatic certificates, and accepts the terms of the certificate authority. Empty for no contact address"}
            example: {target: "8082,example.com/wiki", settings: {compress: true}}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Remove the document or the file that defines an application
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
        - {$ref: "#/components/parameters/Comment"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/application-settings/{name}/share:
    post:
      summary: >-
        Move an application's protection, headers and health check from its definition into the document `applications/NAME`,
        so that they also hold for a definition on another machine. Changes nothing if they might act differently there
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: wiki}
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
      responses:
        "200": {$ref: "#/components/responses/LocalChange"}
        default: {$ref: "#/components/responses/Error"}
