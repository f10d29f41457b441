paths:
  /api/v1/machines:
    get:
      summary: The members of the cluster with their credentials, and the machines that are away and may return
      responses:
        "200":
          description: The machines that have not been revoked
          content:
            application/json:
              schema:
                type: object
                required: [machines]
                properties:
                  machines:
                    type: array
                    items:
                      type: object
                      required: [name, role, id, joined-by, state, limits]
                      properties:
                        name: {type: string}
                        role: {enum: [lb, backend]}
                        id: {type: string, description: Identifier used to revoke the machine. Empty in an open cluster}
                        joined-by: {enum: [invitation, token, secret, its lb, ""]}
                        state: {enum: [up, old-secret, away]}
                        address: {type: string, description: Address of the machine's cluster port. Absent if the machine is away}
                        ip-address: {type: string, description: The address without the port}
                        member: {type: string, description: Its name in the status while it is present}
                        shown-with: {type: string, description: "For a backend on the machine of a load balancer, the `member` of that load balancer"}
                        host: {type: string, description: The machine's name in `members` documents}
                        self: {type: boolean}
                        path: {enum: [direct, tunnel, local], description: How this load balancer reaches its applications}
                        version: {type: string, description: Version of Scrimp LB}
                        commands:
                          type: object
                          description: How commands are run on that machine, as it reports
                          required: [prefix, kind, bridged, sees-containers]
                          properties:
                            prefix: {type: string, description: What to type there for `scrimp`}
                            kind: {enum: [jar, archive, executable, package, docker, podman, compose]}
                            bridged: {type: boolean, description: Whether it runs in a container with a network of its own}
                            sees-containers: {type: boolean, description: Whether it has access to Docker or Podman}
                        cpu: {type: number, description: "Share of the host's cores in use, 0 to 1"}
                        memory: {type: number, description: "Share of the host's memory in use, 0 to 1"}
                        applications: {type: array, items: {type: string}, description: "The first 10. For an absent machine, those that it last announced"}
                        application-count: {type: integer}
                        in-flight: {type: integer, description: Requests in flight from all load balancers}
                        service: {enum: [enabled, draining, disabled]}
                        last-seen: {type: string, format: date-time, description: "When an absent machine left, if that event is still recorded"}
                        limits: {$ref: "#/components/schemas/CredentialLimits"}
  /api/v1/tokens:
    get:
      summary: Registered tokens and unused invitations. Their secret values are never returned
      responses:
        "200":
          description: The entries, oldest first
          content:
            application/json:
              schema:
                type: object
                required: [tokens]
                properties:
                  tokens:
                    type: array
                    items:
                      type: object
                      required: [id, name, kind, role, created, expires, limits, own]
                      properties:
                        id: {type: string}
                        name: {type: string}
                        kind: {enum: [invitation, token, link, session]}
                        role: {enum: [lb, backend, operator, viewer, announcer]}
                        created: {type: string, format: date-time}
                        own: {type: boolean, description: Whether this request was made with it}
                        expires: {type: string, format: date-time}
                        limits: {$ref: "#/components/schemas/CredentialLimits"}
    post:
      summary: Register a token signed by 'scrimp token create'. Otherwise it is registered on first use
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [token]
              properties:
                token: {type: string}
                name: {type: string, description: Name to give to a join token}
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/api-tokens:
    post:
      summary: Create a token for this API. Requires the admin-token, the Unix socket, or an operator's session
      requestBody:
        content:
          application/json:
            schema:
              type: object
              description: Each field is a string in the syntax of the corresponding 'scrimp token create' flag
              required: [name, role]
              properties:
                name: {type: string}
                role: {enum: [operator, viewer, announcer]}
                ttl: {type: string, default: 90d}
                domains: {type: string, description: Only for an announcer}
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/invitations:
    post:
      summary: Create an invitation for one machine. Requires the admin-token, the Unix socket, or an operator's session
      requestBody:
        content:
          application/json:
            schema:
              type: object
              description: Each field is a string in the syntax of the corresponding 'scrimp invite' flag
              properties:
                name: {type: string}
                role: {enum: [backend, lb]}
                domains: {type: string}
                ports: {type: string}
                addresses: {type: string}
                ttl: {type: string, default: 1h}
                hosts: {type: string}
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/invitations/defaults:
    get:
      summary: The address that an invitation gets unless you name one
      responses:
        "200":
          description: The default
          content:
            application/json:
              schema:
                type: object
                required: [needs-host]
                properties:
                  needs-host: {type: boolean, description: Whether this is a container that does not know the address of its machine}
                  host: {type: string, description: "The domain that it uses instead, if it serves a suitable one"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/revocations:
    post:
      summary: Revoke a machine, an invitation or a token. If its holder knows the cluster secret, the secret is rotated
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string, description: "A name, or eight or more digits of an id"}
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/secret/rotate:
    post:
      summary: Rotate the cluster secret. /api/v1/machines shows which machines have the new secret
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    CredentialChange:
      description: The change was applied. The status is 202 if it is not yet stored on a majority of the load balancers
      content:
        application/json:
          schema:
            type: object
            required: [message]
            properties:
              message: {type: string}
              provisional: {type: boolean}
              saved-on: {type: array, items: {type: string}}
              missing: {type: object, additionalProperties: {type: string}}
              token: {type: string, description: A new API token}
              invitation: {type: string, description: A new invitation}
              command: {type: string, description: What to run on the other machine}
              docker-command: {type: string, description: What to run instead if it has only Docker}
              expires: {type: string, format: date-time, description: When the invitation or token expires}
              id: {type: string, description: The id of the invitation}
              hosts: {type: array, items: {type: string}, description: The addresses in that invitation}
              warnings: {type: array, items: {type: string}, description: What to check before the command is run}
              revoked: {type: string, description: "The names of the revoked machines, invitations and tokens"}
              rotated: {type: boolean, description: Whether a revocation has changed the secret}
              settings-remain-of: {type: array, items: {type: string}, description: The revoked load balancers whose settings stay in force until they are dropped}
  schemas:
    CredentialLimits:
      type: object
      description: An empty list of domains or ports allows all
      properties:
        domains: {type: array, items: {type: string}}
        ports: {type: array, items: {type: string}}
        addresses: {type: array, items: {type: string}}
