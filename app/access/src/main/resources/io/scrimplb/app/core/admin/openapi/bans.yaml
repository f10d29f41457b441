paths:
  /api/v1/bans:
    get:
      summary: The bans in force, sorted by address
      parameters:
        - {name: address, in: query, description: Only the bans that keep this address or network out, schema: {type: string}}
        - {name: after, in: query, description: The field next of the answer before, schema: {type: string}}
        - {name: limit, in: query, description: Number of networks in the answer, schema: {type: integer, minimum: 0, maximum: 1000, default: 1000}}
      responses:
        "200":
          description: A page of the list
          content:
            application/json:
              schema:
                type: object
                required: [operator, automatic, bans]
                properties:
                  operator: {type: integer, description: Number of all bans of operators}
                  automatic: {type: integer, description: Number of all bans after failed logins}
                  next: {type: string, description: Missing on the last page}
                  bans:
                    type: array
                    items:
                      type: object
                      required: [address, source, since]
                      properties:
                        address: {type: string, description: An address or a network}
                        source: {enum: [operator, automatic]}
                        since: {type: string, format: date-time}
                        until: {type: string, format: date-time, description: Missing if it lasts until it is lifted}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: Bans addresses and networks on all load balancers. An earlier ban that lasts longer stays in force
      requestBody:
        content:
          application/json:
            example: {addresses: [203.0.113.7, "2001:db8::/48"], for: 1h}
            schema:
              type: object
              required: [addresses]
              properties:
                addresses: {$ref: "#/components/schemas/BanAddresses"}
                for: {type: string, description: "A duration from 1s to 3650d. Default: until the ban is lifted"}
      responses:
        "200": {$ref: "#/components/responses/BanChange"}
        "202": {$ref: "#/components/responses/BanChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/unbans:
    post:
      summary: Lifts the bans of exactly these addresses and networks, and their automatic bans
      requestBody:
        content:
          application/json:
            example: {addresses: [203.0.113.7]}
            schema:
              type: object
              required: [addresses]
              properties:
                addresses: {$ref: "#/components/schemas/BanAddresses"}
      responses:
        "200": {$ref: "#/components/responses/BanChange"}
        "202": {$ref: "#/components/responses/BanChange"}
        default: {$ref: "#/components/responses/Error"}
components:
  responses:
    BanChange:
      description: Done. The status is 202 if a majority of the load balancers has not stored it
      content:
        application/json:
          schema:
            type: object
            required: [message, warnings, provisional, saved-on, missing]
            properties:
              message: {type: string}
              warnings: {type: array, items: {type: string}, description: Five at most}
              provisional: {type: boolean}
              saved-on: {type: array, items: {type: string}}
              missing: {type: object, additionalProperties: {type: string}}
  schemas:
    BanAddresses:
      type: array
      description: IPv4 and IPv6 addresses, and networks of at most /8 and /16
      minItems: 1
      maxItems: 4000
      items: {type: string}
