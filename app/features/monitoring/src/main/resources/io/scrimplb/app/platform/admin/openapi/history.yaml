# The traffic of the last 30 days.
paths:
  /api/v1/history:
    get:
      summary: Time series of up to 30 days of traffic, with the events of that period
      description: >-
        All traffic, or that of one application or load balancer. Each series has 225 points. `requests`, `errors` and
        `bytes` are totals per step.
      parameters:
        - {$ref: "#/components/parameters/Span"}
        - name: application
          in: query
          description: Only the traffic of this application
          schema: {type: string}
          example: hello
        - name: load-balancer
          in: query
          description: Only the traffic of this load balancer
          schema: {type: string}
      responses:
        "200":
          description: The series. All have the same number of points, and a point without data is null
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/Answered"}
                  - type: object
                    required: [start, step-seconds, requests-per-second, errors-per-second, bytes-per-second, requests, errors, bytes, in-flight, p50-seconds, p95-seconds, p99-seconds, marks]
                    properties:
                      start: {$ref: "#/components/schemas/Time"}
                      step-seconds: {type: integer}
                      requests-per-second: {$ref: "#/components/schemas/Series"}
                      errors-per-second: {$ref: "#/components/schemas/Series"}
                      bytes-per-second: {$ref: "#/components/schemas/Series"}
                      requests: {$ref: "#/components/schemas/Series"}
                      errors: {$ref: "#/components/schemas/Series"}
                      bytes: {$ref: "#/components/schemas/Series"}
                      in-flight: {$ref: "#/components/schemas/Series"}
                      p50-seconds: {$ref: "#/components/schemas/Series"}
                      p95-seconds: {$ref: "#/components/schemas/Series"}
                      p99-seconds: {$ref: "#/components/schemas/Series"}
                      marks: {type: array, items: {$ref: "#/components/schemas/Event"}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/usage:
    get:
      summary: Requests, bytes and availability on each of the last 30 days
      parameters:
        - name: application
          in: query
          description: Only the usage of this application
          schema: {type: string}
          example: hello
      responses:
        "200":
          description: One entry per UTC day, oldest first. A day without data has only its date
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/Answered"}
                  - type: object
                    required: [days]
                    properties:
                      days:
                        type: array
                        items:
                          allOf:
                            - {$ref: "#/components/schemas/Usage"}
                            - type: object
                              required: [date]
                              properties:
                                date: {type: string, format: date}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/overview:
    get:
      summary: The totals, the first problems, and one page of the applications
      description: >-
        Use this instead of `applications` for polling: its size does not grow with the number of applications.
      parameters:
        - {$ref: "#/components/parameters/Span"}
        - name: filter
          in: query
          description: Text to search for in names, domains, machines and addresses
          schema: {type: string}
        - name: offset
          in: query
          description: Applications to skip
          schema: {type: integer, minimum: 0, default: 0}
        - name: limit
          in: query
          description: Maximum number of applications to return
          schema: {type: integer, minimum: 0, maximum: 100, default: 25}
      responses:
        "200":
          description: The overview
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/Answered"}
                  - type: object
                    required: [secured, https, local-https, totals, problem-count, problems, titles-version, matched, applications]
                    properties:
                      self: {type: string, description: The machine of the load balancer that answers}
                      secured: {type: boolean, description: Whether the cluster has a secret}
                      https: {enum: [acme, files, "off"]}
                      local-https: {type: boolean, description: Whether local names are served over HTTPS}
                      changed: {$ref: "#/components/schemas/Time"}
                      totals:
                        allOf:
                          - {$ref: "#/components/schemas/Usage"}
                          - {$ref: "#/components/schemas/Traffic"}
                          - type: object
                            properties:
                              applications: {type: integer}
                              machines: {type: integer}
                      problem-count: {type: integer}
                      problems: {type: array, description: The first 20, items: {$ref: "#/components/schemas/Problem"}}
                      titles-version: {type: string, description: "Changes whenever the answer of `/api/v1/titles` does"}
                      matched: {type: integer, description: Number of applications that match the filter}
                      applications:
                        type: array
                        description: Applications with errors come first, then those with warnings, then the rest by domain
                        items: {$ref: "#/components/schemas/ApplicationRow"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/titles:
    get:
      summary: What the console calls each application
      description: >-
        A title is the first domain of an application, with its path if it has only a part of that domain. An
        application without a domain has its name. If several have the same title, the name follows in parentheses.
      responses:
        "200":
          description: The titles, by the names of the applications
          content:
            application/json:
              schema:
                type: object
                required: [titles]
                properties:
                  titles: {type: object, additionalProperties: {type: string}}
        default: {$ref: "#/components/responses/Error"}
components:
  parameters:
    Span:
      name: span
      in: query
      description: The default is 15m for the history, and 24h for the other calls
      schema: {enum: [15m, 1h, 24h, 30d]}
      example: 1h
  schemas:
    Series: {type: array, items: {type: [number, "null"]}}
    Usage:
      description: >-
        Bytes are counted between clients and load balancers, without packet headers and TLS handshakes. Sleep and
        deploys count as available, and maintenance does not count. While a load balancer is away, its requests and
        bytes are missing.
      type: object
      properties:
        requests: {type: integer, description: "Connections for TCP and TLS, flows for UDP"}
        errors: {type: integer}
        bytes-in: {type: integer, description: From clients}
        bytes-out: {type: integer, description: To clients}
        availability: {type: number, description: "Fraction of the observed time during which an endpoint was available and the application was not slow, from 0 to 1"}
    ApplicationRow:
      allOf:
        - {$ref: "#/components/schemas/Application"}
        - type: object
          required: [endpoint-count, problems, total, trend]
          properties:
            endpoint-count: {type: integer}
            urls: {type: array, items: {type: string}, description: Links that a client can open}
            url-count: {type: integer}
            ports: {type: array, items: {type: string}, description: "Such as 5432/tcp or 51820/udp, if there is no link"}
            machines: {$ref: "#/components/schemas/Names"}
            addresses: {$ref: "#/components/schemas/Names", description: The addresses of a shared definition as they were written}
            certificate:
              type: object
              description: The certificate of the domain that is worst off. Absent if no domain needs one
              required: [domain, state]
              properties:
                domain: {type: string}
                state: {enum: [valid, only-behind-cloudflare, ordering, missing], description: An expired certificate counts as missing}
                name: {type: string, description: Its name in the list of certificates}
                source: {type: string}
                not-after: {$ref: "#/components/schemas/Time"}
                message: {type: string, description: What is wrong with it}
                hint: {type: string}
            redirect: {type: string, description: Where it redirects all requests}
            protection: {$ref: "#/components/schemas/Protection", description: "Protective filters that apply to the application's domains, including inherited ones"}
            partly: {$ref: "#/components/schemas/Protection", description: "The protective filters that exempt some paths, domains or clients"}
            maintenance:
              type: object
              properties:
                message: {type: string}
                until: {$ref: "#/components/schemas/Time"}
            problems: {type: array, description: The first 3, items: {$ref: "#/components/schemas/Problem"}}
            total: {$ref: "#/components/schemas/Usage", description: Totals over the span}
            trend: {$ref: "#/components/schemas/Series", description: "Requests in each step of the span"}
            last-request: {$ref: "#/components/schemas/Time"}
    Protection: {type: array, items: {enum: [password, login, client-certificate, allow, deny, rate-limit]}}
