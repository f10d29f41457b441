paths:
  /api/v1/deploys:
    get:
      summary: The applications of this process, which can be deployed here
      responses:
        "200":
          description: Their names, and those with a deploy that runs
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
      summary: Begin a deploy, as 'scrimp deploy' does. It is abandoned unless it is renewed every ten seconds. 409 if another one runs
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
      responses:
        "200": {$ref: "#/components/responses/Deploy"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/deploys/{name}/renew:
    post:
      summary: Keep a deploy going, and see how far it has come
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
        - {name: id, in: query, required: true, schema: {type: string}, example: 1f}
        - name: signal
          in: query
          description: succeeded and failed say that the restart has ended
          schema: {enum: [alive, succeeded, failed, aborted]}
      responses:
        "200": {$ref: "#/components/responses/Deploy"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/deploys/{name}/promote:
    post:
      summary: Give all clients to the canary that was deployed here. 404 if there is none
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
        - {name: version, in: query, description: Only if the canary or the last deploy has this version, schema: {type: string}}
        - {name: dry-run, in: query, description: Only says what would change, schema: {type: boolean}}
      responses:
        "200": {$ref: "#/components/responses/DeployDecision"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/deploys/{name}/roll-back:
    post:
      summary: Withdraw the canary that was deployed here, or else undo the last deploy. 404 if there is none
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: unknown}
        - {name: version, in: query, description: Only if the canary or the last deploy has this version, schema: {type: string}}
        - {name: dry-run, in: query, description: Only says what would change, schema: {type: boolean}}
      responses:
        "200": {$ref: "#/components/responses/DeployDecision"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    Deploy:
      description: How far the deploy has come
      content:
        application/json:
          schema:
            type: object
            required: [id, state, lines, detail]
            properties:
              id: {type: string}
              state: {enum: [working, holding, done, failed], description: The restart may begin in the state holding}
              lines: {type: array, items: {type: string}, description: What has happened. The last line is the result}
              warnings: {type: array, items: {type: string}, description: The lines that must not be overlooked}
              detail: {type: string, description: What it waits for}
    DeployDecision:
      description: The loser is withdrawn
      content:
        application/json:
          schema:
            type: object
            required: [message, effects]
            properties:
              message: {type: string}
              effects: {type: array, items: {type: string}}
