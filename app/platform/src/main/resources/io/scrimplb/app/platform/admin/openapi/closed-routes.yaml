paths:
  /api/v1/closed-routes:
    get:
      summary: The routes that answer 503, because they were protected and no definition has that protection now
      responses:
        "200":
          description: The routes
          content:
            application/json:
              schema:
                type: object
                required: [routes]
                properties:
                  routes: {type: array, items: {$ref: "#/components/schemas/ClosedRoute"}}
        default: {$ref: "#/components/responses/Error"}
components:
  schemas:
    ClosedRoute:
      type: object
      required: [url, host, application, protection, effect, holds-back]
      properties:
        url: {type: string}
        host: {type: string}
        application: {type: string, description: The name under which the route was served}
        protection: {type: string, description: "The protection that it had, and where that was defined"}
        effect: {type: string, description: What would happen if it were reopened}
        holds-back: {type: boolean, description: Whether a definition would then get some of its requests}
