paths:
  /api/v1/bans:
    get:
      summary: The active bans, sorted by address
      parameters:
        - {name: address, in: query, description: Only the bans that cover this address or network, schema: {type: string}}
        - {name: after, in: query, description: The value of `next` in the previous response, schema: {type: string}}
        - {name: limit, in: query, description: Maximum number of networks to return, schema: {type: integer, minimum: 0, maximum: 1000, default: 1000}}
      responses:
        "200":
          description: A page of the list
          content:
            application/json:
              schema:
                type: object
                required: [operator, automatic, bans]
                properties:
                  operator: {type: integer, description: Total number of bans set by operators}
                  automatic: {type: integer, description: Total number of bans caused by failed logins}
                  next: {type: string, description: Absent on the last page}
                  bans:
                    type: array
                    items:
                      type: object
                      required: [address, source, since]
                      properties:
                        address: {type: string, description: An address or a network}
                        source: {enum: [operator, automatic]}
                        since: {type: string, format: date-time}
                        until: {type: string, format: date-time, description: Absent if the ban lasts until it is lifted}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: Ban addresses and networks on all load balancers. An existing ban that lasts longer is kept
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
      summary: Lift the bans, including automatic bans, of exactly these addresses and networks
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
      description: The change was applied. The status is 202 if it is not yet stored on a majority of the load balancers
      content:
        application/json:
          schema:
            type: object
            required: [message, warnings, provisional, saved-on, missing]
            properties:
              message: {type: string}
              warnings: {type: array, items: {type: string}, description: At most five entries}
              provisional: {type: boolean}
              saved-on: {type: array, items: {type: string}}
              missing: {type: object, additionalProperties: {type: string}}
  schemas:
    BanAddresses:
      type: array
      description: IP addresses, and networks no larger than /8 for IPv4 or /16 for IPv6
      minItems: 1
      maxItems: 10000
      items: {type: string}
