paths:
  /api/v1/reopenings:
    post:
      summary: Open closed routes, as scrimp reopen does. Requires the admin-token or an operator's session
      parameters:
        - {name: dry-run, in: query, schema: {type: boolean}, description: Only tell what would become public}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [route]
              properties:
                route: {type: string, description: "A host, for all its closed routes, or the URL of one route"}
      responses:
        "200":
          description: The routes
          content:
            application/json:
              schema:
                type: object
                required: [effects]
                properties:
                  effects: {type: array, items: {type: string}, description: "One line for each route, which says what becomes public"}
        default: {$ref: "#/components/responses/Error"}
