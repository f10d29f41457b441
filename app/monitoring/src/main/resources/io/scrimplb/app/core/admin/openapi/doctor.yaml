paths:
  /api/v1/doctor:
    get:
      summary: Checks this process and what is around it; takes up to 8 seconds
      responses:
        "200":
          description: What was found
          content:
            application/json:
              schema:
                type: object
                required: [role, checks]
                properties:
                  role: {enum: [lb, backend]}
                  checks:
                    type: array
                    items:
                      type: object
                      required: [check, level, message]
                      properties:
                        check: {type: string, description: What was checked}
                        level: {enum: [ok, unknown, warning, fault]}
                        message: {type: string, description: "What was found, on one line"}
                        code: {type: string, description: Identifies the kind of finding}
                        hint: {type: string, description: What to do}
