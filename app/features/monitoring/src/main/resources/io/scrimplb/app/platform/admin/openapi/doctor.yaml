paths:
  /api/v1/doctor:
    get:
      summary: Check this process and its environment. Takes up to 8 seconds
      responses:
        "200":
          description: The results of the checks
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
