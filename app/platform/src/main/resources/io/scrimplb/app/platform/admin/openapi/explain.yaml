paths:
  /api/v1/explain:
    get:
      summary: What this load balancer would do with a request, and why
      description: >-
        Sends no request and changes nothing. Follows redirects to https.
      parameters:
        - name: url
          in: query
          required: true
          description: Begins with http://, https://, tcp:// or udp://. The default scheme is http://.
          example: http://127.0.0.1:8080/
          schema: {type: string}
        - name: method
          in: query
          example: POST
          schema: {type: string, default: GET}
        - name: header
          in: query
          description: "A header of the request, such as 'Cookie: session=7'. Repeatable."
          example: "Cookie: session=7"
          schema:
            type: array
            items: {type: string}
        - name: client
          in: query
          description: IP address of the client.
          example: 192.0.2.1
          schema: {type: string, default: 127.0.0.1}
      responses:
        "200":
          description: The explanation
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Explanation"}
        "400": {$ref: "#/components/responses/Text"}
components:
  schemas:
    Explanation:
      type: object
      required: [served, requests, advice]
      properties:
        served:
          type: boolean
          description: Whether a healthy application gets the request, and clients accept the certificate.
        requests:
          type: array
          description: The original request, followed by any redirected requests.
          items: {$ref: "#/components/schemas/ExplainedRequest"}
        advice:
          type: array
          description: What to do if this is not what you want.
          items: {type: string}
    ExplainedRequest:
      type: object
      description: The processing steps, in order. Steps that the request does not reach are omitted.
      required: [url, result, filters, other-routes]
      properties:
        url: {type: string}
        result:
          type: object
          required: [kind, message]
          properties:
            kind:
              type: string
              enum: [forwarded, tried, waits, answered, no-connection, no-handshake]
              description: >-
                forwarded: an application gets it. tried: an application gets it, although none of its endpoints is
                healthy. waits: it waits for an endpoint. answered: the load balancer answers by itself.
                no-connection, no-handshake: the client cannot connect.
            status: {type: integer, description: Status of the load balancer's own answer.}
            message: {type: string}
            location: {type: string, description: Where the client is redirected.}
        listener:
          type: object
          properties:
            name: {type: string}
            address: {type: string}
            protocol: {type: string, enum: [http, https, tcp, udp]}
        certificate:
          type: object
          properties:
            name: {type: string}
            hosts: {type: array, items: {type: string}}
            not-after: {type: string, format: date-time}
            valid: {type: boolean, description: Whether the certificate matches the URL's host and has not expired.}
        filters:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              of: {type: string, enum: [listener, application]}
              effect: {type: string}
              passes: {type: boolean}
        route: {$ref: "#/components/schemas/ExplainedRoute"}
        other-routes:
          type: array
          description: The next best routes for the host.
          items: {$ref: "#/components/schemas/ExplainedRoute"}
        application:
          type: object
          properties:
            name: {type: string}
            balance: {type: string, description: The balancing policy.}
            choice: {type: string, description: How the policy chooses for this request.}
            waiting: {type: integer, description: Requests that wait for an endpoint.}
            endpoints:
              type: array
              items: {$ref: "#/components/schemas/ExplainedEndpoint"}
    ExplainedRoute:
      type: object
      properties:
        host: {type: string}
        path: {type: string}
        application: {type: string, description: Empty if such requests get 404.}
        matches: {type: boolean, description: Whether it matches the path of the URL too.}
    ExplainedEndpoint:
      type: object
      properties:
        address: {type: string}
        target: {type: string, description: "The directory or Unix socket if this load balancer serves one there, else the address."}
        member: {type: string}
        weight: {type: integer}
        in-flight: {type: integer}
        max-in-flight: {type: integer, description: Absent if there is no limit.}
        rating:
          type: object
          description: How the policy rates the endpoint; the lowest value is best. Absent if the policy does not rate endpoints.
          properties:
            load: {type: number, description: Requests in flight per 100 units of weight.}
            expected-wait-seconds: {type: number, description: Expected time until the endpoint responds.}
            resource-use: {type: number, description: "Fraction of CPU or memory that would be in use with this request, from 0 to 1."}
        candidate: {type: boolean, description: Whether the policy considers it for this request.}
        share:
          type: number
          description: >-
            Fraction of such requests that the endpoint would get under current conditions, from 0 to 1, accurate to
            about 0.01. Absent if the request has to wait.
        objections:
          type: array
          description: All reasons to avoid the endpoint.
          items:
            type: object
            properties:
              condition: {type: string, description: "An endpoint condition as in the status, or full, silent or slow-start."}
              reason: {type: string}
              since: {type: string, format: date-time}
