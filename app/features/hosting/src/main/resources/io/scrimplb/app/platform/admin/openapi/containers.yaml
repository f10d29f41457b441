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
                  network: {type: string, description: The network that containers have to join. Only if Scrimp LB runs in a container}
                  containers:
                    type: array
                    items:
                      type: object
                      required: [name, ports, applications, reachable]
                      properties:
                        name: {type: string}
                        ports: {type: array, items: {type: integer}, description: The exposed TCP ports}
                        applications: {type: array, items: {type: string}, description: The applications that lead to the container}
                        reachable: {type: boolean, description: Whether there is a network route to the container or to a port that it publishes}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/address-scope:
    get:
      summary: Whether a target has a meaning only on this machine, like a loopback address or the name of a container
      parameters:
        - {name: address, in: query, description: "`HOST:PORT` or a URL. Repeatable", schema: {type: string}}
      responses:
        "200":
          description: The answer for all given addresses
          content:
            application/json:
              schema:
                type: object
                required: [local]
                properties:
                  local: {type: boolean, description: Whether one of them belongs in an application of this machine instead of the shared configuration}
        default: {$ref: "#/components/responses/Error"}
