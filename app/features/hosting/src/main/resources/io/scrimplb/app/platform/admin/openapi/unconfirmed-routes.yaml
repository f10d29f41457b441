paths:
  /api/v1/unconfirmed-routes:
    get:
      summary: The routes that Traefik's labels will publish on this machine once they are confirmed
      responses:
        "200": {$ref: "#/components/responses/UnconfirmedRoutes"}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: Confirm the use of Traefik's labels, as scrimp confirm does. Requires the admin-token or an operator's session
      parameters:
        - {name: revision, in: query, required: true, schema: {type: string}, description: The call fails with 412 unless the list still has this revision}
      responses:
        "200": {$ref: "#/components/responses/UnconfirmedRoutes"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    UnconfirmedRoutes:
      description: One line for each application
      content:
        application/json:
          schema:
            type: object
            required: [routes, revision]
            properties:
              routes: {type: array, items: {type: string}}
              revision: {type: string}
