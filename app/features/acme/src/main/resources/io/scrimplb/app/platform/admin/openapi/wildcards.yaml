paths:
  /api/v1/wildcards:
    get:
      summary: The wildcard certificates that were set up through the API, without their tokens
      responses:
        "200":
          description: The wildcards, ordered by name
          content:
            application/json:
              schema:
                type: object
                required: [wildcards]
                properties:
                  wildcards:
                    type: array
                    items:
                      type: object
                      required: [name, provider]
                      properties:
                        name: {type: string}
                        provider: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/wildcards/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, example: "*.example.com"}
    put:
      summary: Set up a wildcard certificate, or replace its DNS provider and token. It is ordered while HTTPS is on
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [provider]
              properties:
                provider: {type: string, enum: [built-in, cloudflare, digitalocean, hetzner], description: "built-in works at any DNS provider, through one NS record"}
                token: {type: string, writeOnly: true, description: Required except for built-in}
            example: {provider: hetzner, token: replace-this-with-your-token}
      parameters:
        - {name: dry-run, in: query, schema: {type: boolean}, description: Only validates the change}
      responses:
        "200": {description: The change is saved, content: {text/plain: {schema: {type: string}}}}
        "202": {description: Too few load balancers have saved the change so far, content: {text/plain: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Delete a wildcard's token, and stop renewing its certificate
      parameters:
        - {name: dry-run, in: query, schema: {type: boolean}, description: Only validates the change}
      responses:
        "200": {description: The change is saved, content: {text/plain: {schema: {type: string}}}}
        "202": {description: Too few load balancers have saved the change so far, content: {text/plain: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/wildcards/{name}/delegation:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, example: "*.example.com"}
    get:
      summary: Check the NS record of a wildcard that uses the built-in name server. This takes a few seconds
      responses:
        "200":
          description: What the check has found
          content:
            application/json:
              schema:
                type: object
                required: [record, state, message]
                properties:
                  record: {type: string, description: "The record to create, as in a zone file"}
                  state: {type: string, enum: [works, missing, unreachable, unknown]}
                  message: {type: string}
        default: {$ref: "#/components/responses/Error"}
