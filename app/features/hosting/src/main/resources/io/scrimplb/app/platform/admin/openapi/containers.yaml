paths:
  /api/v1/containers:
    get:
      summary: The running containers of this machine. Requires the admin-token or an operator's session
      responses:
        "200":
          description: The containers, ordered by name
          content:
            application/json:
              schema:
                type: object
                required: [watched, containers]
                properties:
                  watched: {type: boolean, description: Whether Docker support is on}
                  containers:
                    type: array
                    items:
                      type: object
                      required: [name, ports, applications]
                      properties:
                        name: {type: string}
                        ports: {type: array, items: {type: integer}, description: The exposed TCP ports}
                        applications: {type: array, items: {type: string}, description: The applications that lead to the container}
        default: {$ref: "#/components/responses/Error"}
