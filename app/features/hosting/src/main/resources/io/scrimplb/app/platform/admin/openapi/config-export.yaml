paths:
  /api/v1/config-export:
    get:
      summary: What commands, the console and the API have set, as the YAML file of 'scrimp config export'
      description: Requires the admin-token, the socket or a login at the console. An invalid application file gives 422.
      parameters:
        - {name: secrets, in: query, schema: {type: boolean}, description: "Includes keys, tokens and secret headers. Works only at the socket"}
      responses:
        "200":
          description: The file
          content:
            application/json:
              schema:
                type: object
                required: [text, notes]
                properties:
                  text: {type: string}
                  notes: {type: array, items: {type: string}, description: What the file does not restore}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: Make the settings match an exported file, all or nothing
      description: Requires the admin-token, the socket or a login at the console. The file may have 3 MiB. Errors in it give 422.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: {type: string}
                source: {type: string, description: "The name of the file, for error messages"}
                revision: {type: string, description: "That of a dry run, whose risks it accepts. If the difference has changed since, the answer is 412. Without it, a file with risks gives 409"}
            example: {text: "scrimp-export: 1\nend: true\n"}
      parameters:
        - {name: dry-run, in: query, schema: {type: boolean}, description: Only validates the file and returns the difference}
      responses:
        "200":
          description: What was changed, or would be
          content:
            application/json:
              schema:
                type: object
                required: [difference, risks, revision, notes]
                properties:
                  difference: {type: array, items: {type: string}, description: "Lines for a person to read, without secrets"}
                  risks: {type: array, items: {type: string}, description: "What is removed, loses protection, or cannot be restored"}
                  revision: {type: string}
                  notes: {type: array, items: {type: string}}
        default: {$ref: "#/components/responses/Error"}
