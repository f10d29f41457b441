paths:
  /api/v1/machines:
    get:
      summary: The members of the cluster with their credentials, and the machines that are away and may return
      responses:
        "200":
          description: Those that are not revoked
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
                        id: {type: string, description: By which it is revoked. Empty in an open cluster}
                        joined-by: {enum: [invitation, token, secret, its lb, ""]}
                        state: {enum: [up, old-secret, away]}
                        address: {type: string, description: Of its cluster port; missing if it is away}
                        member: {type: string, description: Its name in the status while it is present}
                        shown-with: {type: string, description: "For a backend on the machine of a load balancer, the `member` of that load balancer"}
                        host: {type: string, description: Its name in the documents of members}
                        self: {type: boolean}
                        tenant: {type: boolean, description: Whether its token limits domains or ports}
                        path: {enum: [direct, tunnel, local], description: How this load balancer reaches its applications}
                        version: {type: string, description: Of Scrimp LB}
                        cpu: {type: number, description: "Share of the host's cores in use, 0 to 1"}
                        memory: {type: number, description: "Share of the host's memory in use, 0 to 1"}
                        applications: {type: array, items: {type: string}, description: The first 10}
                        application-count: {type: integer}
                        in-flight: {type: integer, description: From all load balancers}
                        service: {enum: [enabled, draining, disabled]}
                        last-seen: {type: string, format: date-time, description: "If it is away, and the events still say when it left"}
                        limits: {$ref: "#/components/schemas/CredentialLimits"}
  /api/v1/tokens:
    get:
      summary: The tokens that are listed, and the invitations that can still be used. Never their text
      responses:
        "200":
          description: The oldest first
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
                      required: [id, name, kind, role, expires, limits]
                      properties:
                        id: {type: string}
                        name: {type: string}
                        kind: {enum: [invitation, token, link, session]}
                        role: {enum: [lb, backend, operator, viewer, announcer]}
                        expires: {type: string, format: date-time}
                        limits: {$ref: "#/components/schemas/CredentialLimits"}
    post:
      summary: Lists a token that 'scrimp token create' has signed. Otherwise it is listed at its first use
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [token]
              properties:
                token: {type: string}
                name: {type: string, description: For a join token}
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/invitations:
    post:
      summary: Makes an invitation for one machine. Needs the admin-token, the Unix socket, or an operator's session
      requestBody:
        content:
          application/json:
            schema:
              type: object
              description: Each field is a text, as for the flag of 'scrimp invite'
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
  /api/v1/revocations:
    post:
      summary: Revokes a machine, an invitation or a token. If it has the cluster secret, that is rotated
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
      summary: Gives the cluster a new secret. /api/v1/machines tells who has fetched it
      responses:
        "200": {$ref: "#/components/responses/CredentialChange"}
        "202": {$ref: "#/components/responses/CredentialChange"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    CredentialChange:
      description: Done. The status is 202 if a majority of the load balancers has not stored it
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
              invitation: {type: string, description: A new invitation}
              command: {type: string, description: What to run on the other machine}
              expires: {type: string, format: date-time, description: Of that invitation}
              id: {type: string, description: Of that invitation}
              hosts: {type: array, items: {type: string}, description: The addresses in that invitation}
              revoked: {type: string, description: The names of what was revoked}
              rotated: {type: boolean, description: Whether a revocation has changed the secret}
  schemas:
    CredentialLimits:
      type: object
      description: An empty list of domains or ports allows all
      properties:
        domains: {type: array, items: {type: string}}
        ports: {type: array, items: {type: string}}
        addresses: {type: array, items: {type: string}}
