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
                route: {type: string, description: "A host, for all its closed routes, the URL of one route, `*.example.com` for the routes that hold nobody back, `defaults` for lost filters for all applications, or `damaged` for records of protection that cannot be read"}
      responses:
        "200":
          description: The routes
          content:
            application/json:
              schema:
                type: object
                required: [effects]
                properties:
                  effects: {type: array, items: {type: string}, description: "Lines of text that say what becomes public"}
        default: {$ref: "#/components/responses/Error"}
