paths:
  /api/v1/uploaded-certificates:
    get:
      summary: The uploaded certificates, without their keys
      responses:
        "200":
          description: The certificates, the latest upload first
          content:
            application/json:
              schema:
                type: object
                required: [certificates]
                properties:
                  certificates: {type: array, items: {$ref: "#/components/schemas/UploadedCertificate"}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: Upload a certificate and its key, which turns on HTTPS. It replaces an upload with the same first host
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [certificate, key]
              properties:
                certificate: {type: string, description: "The certificate and its intermediates as PEM, in any order"}
                key: {type: string, writeOnly: true, description: "The private key as PEM, without a passphrase"}
                replaces: {type: string, description: The name of an upload to remove in the same change}
      parameters:
        - {name: dry-run, in: query, schema: {type: boolean}, description: Only validates the change}
      responses:
        "200": {$ref: "#/components/responses/UploadChange"}
        "202": {$ref: "#/components/responses/UploadChange"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/uploaded-certificates/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, example: shop.example.com}
    delete:
      summary: Delete an uploaded certificate and its key
      parameters:
        - {name: dry-run, in: query, schema: {type: boolean}, description: Only validates the change}
      responses:
        "200": {$ref: "#/components/responses/UploadChange"}
        "202": {$ref: "#/components/responses/UploadChange"}
        default: {$ref: "#/components/responses/Error"}
components:
  schemas:
    UploadedCertificate:
      type: object
      required: [name, hosts, not-after, superseded]
      properties:
        name: {type: string, description: Its first host}
        hosts: {type: array, items: {type: string}}
        not-after: {type: string, format: date-time}
        superseded: {type: boolean, description: Whether other certificates have taken over because of its expiry}
  responses:
    UploadChange:
      description: The change is saved, or valid in a dry run. The status is 202 if too few load balancers have saved it so far
      content:
        application/json:
          schema:
            type: object
            required: [certificate, warnings]
            properties:
              certificate: {$ref: "#/components/schemas/UploadedCertificate"}
              warnings: {type: array, items: {type: string}}
              message: {type: string}
              provisional: {type: boolean}
              saved-on: {type: array, items: {type: string}}
              missing: {type: object, additionalProperties: {type: string}}
