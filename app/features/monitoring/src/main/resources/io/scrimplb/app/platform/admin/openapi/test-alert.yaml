paths:
  /api/v1/test-alert:
    post:
      summary: Send a test alert to each webhook of this process, without retries. Takes up to 20 seconds
      responses:
        "200":
          description: One entry for each webhook
          content:
            application/json:
              schema:
                type: object
                required: [webhooks]
                properties:
                  webhooks:
                    type: array
                    items:
                      type: object
                      required: [host]
                      properties:
                        host: {type: string, description: The host of the webhook's URL}
                        error: {type: string, description: Why the alert was not delivered. Absent if it was}
        default: {$ref: "#/components/responses/Error"}
