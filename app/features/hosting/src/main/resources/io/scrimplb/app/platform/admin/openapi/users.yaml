paths:
  /api/v1/users/{name}:
    delete:
      summary: Take a user out of all applications, as scrimp remove-user does. Requires the admin-token or an operator's session
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: anna, description: The name that goes with a password or an e-mail address}
      responses:
        "200":
          description: What was changed, and what is left to do
          content:
            application/json:
              schema:
                type: object
                required: [changed, still-named, still-admitted, unchecked, failures]
                properties:
                  changed: {type: array, items: {type: string}, description: The files and documents that were changed}
                  still-named: {type: array, items: {type: string}, description: The labels and files that name the user and cannot be edited from here}
                  still-admitted: {type: array, items: {type: string}, description: "The applications whose lists let the user in, by name or by domain"}
                  unchecked: {type: array, items: {type: string}, description: "The protected applications that are away, and may name the user when they return"}
                  failures: {type: array, items: {type: string}, description: One line for each place that could not be changed}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/users/{name}/sessions:
    delete:
      summary: End a user's sessions with OpenID Connect logins and with the console, on all load balancers
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: anna, description: "An e-mail address, a provider's subject or the name of a console user"}
      responses:
        "200": {$ref: "#/components/responses/EndedSessions"}
        "202": {$ref: "#/components/responses/EndedSessions"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    EndedSessions:
      description: The sessions have ended. The status is 202 if that is not yet stored on a majority of the load balancers
      content:
        application/json:
          schema:
            type: object
            required: [message, console-admits, provisional, saved-on, missing]
            properties:
              message: {type: string}
              console-admits: {type: boolean, description: Whether this load balancer's settings for the console let the user log in again}
              provisional: {type: boolean}
              saved-on: {type: array, items: {type: string}}
              missing: {type: object, additionalProperties: {type: string}}
