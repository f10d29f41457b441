paths:
  /api/v1/deploys:
    get:
      summary: The applications of this process, which can be deployed here
      responses:
        "200":
          description: The application names, and the applications with a deploy in progress
          content:
            application/json:
              schema:
                type: object
                required: [applications, running]
                properties:
                  applications: {$ref: "#/components/schemas/Names"}
                  running: {$ref: "#/components/schemas/Names"}
  /api/v1/deploys/{name}:
    get:
      summary: What a deploy must know about the containers of an application
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
      responses:
        "200":
          description: The texts are empty unless labels define the application
          content:
            application/json:
              schema:
                type: object
                required: [name-label, service, serving, names, obstacles, restriction, canary, previous, neighbours]
                properties:
                  name-label: {type: string, description: The value of the label scrimp.name that a new container needs}
                  service: {type: string, description: "PROJECT/SERVICE, if Compose has created the containers"}
                  serving: {type: integer, description: The number of containers that a deploy would replace}
                  names: {$ref: "#/components/schemas/Names"}
                  obstacles:
                    type: array
                    description: What a second container cannot have at the same time
                    items:
                      type: object
                      required: [text, reason]
                      properties:
                        text: {type: string, description: "The port, path or address. Empty for an unnamed volume"}
                        reason: {type: string}
                  restriction: {type: string, description: "Why the containers can only be restarted in place, or empty"}
                  canary: {type: boolean}
                  previous: {type: integer, description: The number of containers that are kept for a rollback}
                  neighbours: {type: object, additionalProperties: {type: string}, description: "The applications of the same Compose project, by service"}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: Start a deploy, as 'scrimp deploy' does. It is abandoned unless it is renewed every ten seconds. Returns 409 if another deploy is running
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
      requestBody:
        required: true
        content:
          application/json:
            example: {to: "3001"}
            schema:
              type: object
              properties:
                to: {type: string, description: "The new target. Without it, the requests are held for a restart"}
                version: {type: string}
                canary: {type: string, example: 10%}
                timeout: {type: string, example: 60s}
                drain-timeout: {type: string, example: 30s}
                wait-for-streams: {type: boolean}
                restart-containers: {type: boolean, description: Restarts the containers of the application while the requests are held}
                containers:
                  enum: [replace, replace-in-place, replace-started, resize-canary, promote, roll-back]
                  description: Moves the application to other containers. For a replacement, create them once the state is `ready`; start them only for `replace-started`
      responses:
        "200": {$ref: "#/components/responses/Deploy"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/deploys/{name}/renew:
    post:
      summary: Renew a deploy and get its progress
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
        - {name: id, in: query, required: true, schema: {type: string}, example: 1f}
        - name: signal
          in: query
          description: The values succeeded and failed report the result of your command
          schema: {enum: [alive, succeeded, failed, aborted]}
      responses:
        "200": {$ref: "#/components/responses/Deploy"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/deploys/{name}/promote:
    post:
      summary: Send all clients to the canary that was deployed here. Returns 404 if there is none
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
        - {name: version, in: query, description: Act only if the canary or the last deploy has this version, schema: {type: string}}
        - {name: dry-run, in: query, description: "Report what would change, without changing it", schema: {type: boolean}}
      responses:
        "200": {$ref: "#/components/responses/DeployDecision"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/deploys/{name}/roll-back:
    post:
      summary: Withdraw the canary that was deployed here, or else undo the last deploy. Returns 404 if there is none
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
        - {name: version, in: query, description: Act only if the canary or the last deploy has this version, schema: {type: string}}
        - {name: dry-run, in: query, description: "Report what would change, without changing it", schema: {type: boolean}}
      responses:
        "200": {$ref: "#/components/responses/DeployDecision"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    Deploy:
      description: Progress of the deploy
      content:
        application/json:
          schema:
            type: object
            required: [id, state, lines, detail]
            properties:
              id: {type: string}
              state: {enum: [working, holding, ready, done, failed], description: Your command may begin once the state is `holding` or `ready`}
              lines: {type: array, items: {type: string}, description: Progress messages. The last line is the result}
              warnings: {type: array, items: {type: string}, description: The lines that must not be overlooked}
              detail: {type: string, description: What the deploy is waiting for}
    DeployDecision:
      description: The version that was not chosen has been withdrawn
      content:
        application/json:
          schema:
            type: object
            required: [message, effects]
            properties:
              message: {type: string}
              effects: {type: array, items: {type: string}}
