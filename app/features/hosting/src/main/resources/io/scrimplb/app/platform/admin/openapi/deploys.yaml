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
          description: The values succeeded and failed report the result of the restart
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
              state: {enum: [working, holding, done, failed], description: The restart may begin once the state is `holding`}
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
