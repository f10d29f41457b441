openapi: 3.1.0
info:
  title: Admin API of Scrimp LB
  version: "1"
  description: >-
    Names are in kebab case, times in RFC 3339, and measured durations in seconds. Fields may be added.
    An error is plain text that says what to do, usually one line.
servers:
  - url: /
security:
  - token: []
paths:
  /:
    get:
      summary: "On a load balancer: the console, a page for people that uses this API. On a backend: links"
      responses:
        "200":
          description: HTML
          content:
            text/html: {schema: {type: string}}
  /console/{file}:
    get:
      summary: Scripts and styles of the console
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}, example: icon.svg}
      responses:
        "200":
          description: The file
          content:
            image/svg+xml: {schema: {type: string}}
            text/css: {schema: {type: string}}
            text/javascript: {schema: {type: string}}
        "404": {$ref: "#/components/responses/Text"}
  /healthz:
    get:
      summary: Whether the process works
      responses:
        "200": {$ref: "#/components/responses/Text"}
  /readyz:
    get:
      summary: Whether clients can be sent here
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "503":
          description: No, with one reason a line
          content:
            text/plain: {schema: {type: string}}
  /metrics:
    get:
      summary: Metrics for Prometheus
      responses:
        "200": {$ref: "#/components/responses/Text"}
  /api/v1/openapi.json:
    get:
      summary: This description
      responses:
        "200":
          description: OpenAPI 3.1
          content:
            application/json: {schema: {type: object}}
  /api/v1/status:
    get:
      summary: The state of this process, as 'scrimp status' shows it
      responses:
        "200":
          description: The status
          content:
            application/json: {schema: {$ref: "#/components/schemas/Status"}}
  /api/v1/drain:
    get:
      summary: Which applications of this backend drain, and what is in flight to them
      responses:
        "200": {$ref: "#/components/responses/Drain"}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: Drain the applications of this backend
      parameters:
        - {$ref: "#/components/parameters/DrainedApplication"}
      responses:
        "200": {$ref: "#/components/responses/Drain"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/undrain:
    post:
      summary: Put the applications of this backend back into service
      parameters:
        - {$ref: "#/components/parameters/DrainedApplication"}
      responses:
        "200": {$ref: "#/components/responses/Drain"}
        default: {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: >-
        The admin-token, or a token that 'scrimp token create' printed. Not needed on a loopback address without an
        admin-token, unless a proxy has forwarded the request, and not at the Unix socket. x-role names the role that a request needs; an operator may do everything.
  parameters:
    DryRun:
      name: dry-run
      in: query
      description: Check the change and show its effect, but do not save it
      schema: {type: boolean}
    Confirm:
      name: confirm
      in: query
      description: Make the change although it needs a confirmation. Without this, such a change gets 409
      schema: {type: boolean}
    DrainedApplication:
      name: app
      in: query
      description: Only this application. All without it
      schema: {type: string}
  responses:
    Text:
      description: Plain text
      content:
        text/plain: {schema: {type: string}}
    Error:
      description: Why not, and what to do
      content:
        text/plain: {schema: {type: string}}
    Drain:
      description: How far the drain is
      content:
        application/json:
          schema:
            type: object
            required: [draining, in-flight, load-balancers, unanswered]
            properties:
              draining: {$ref: "#/components/schemas/Names"}
              in-flight:
                type: object
                description: Requests and connections, by application
                additionalProperties: {type: integer}
              streams:
                type: object
                description: Those of them that last, such as WebSockets
                additionalProperties: {type: integer}
              load-balancers: {$ref: "#/components/schemas/Names"}
              unanswered: {$ref: "#/components/schemas/Names"}
              unreachable: {$ref: "#/components/schemas/Names"}
  schemas:
    Effects: {type: array, items: {type: string}, description: "What a change does, in lines for people"}
    TakesAway: {type: array, items: {type: string}, description: The effects that take something from clients or expose something}
    NeedsConfirmation:
      type: boolean
      description: Whether it takes a live route from another application, or hands a protected one to an application without that protection
    Names:
      type: array
      items: {type: string}
    Time:
      type: string
      format: date-time
    Status:
      type: object
      required: [version, role, uptime-seconds, revision, secured, members, applications, listeners, certificates, problems]
      properties:
        version: {type: string}
        role: {enum: [lb, backend]}
        uptime-seconds: {type: number}
        revision: {type: integer, description: Of the routing table; 0 on a backend}
        secured: {type: boolean, description: Whether members authenticate}
        members:
          type: array
          items: {$ref: "#/components/schemas/StatusMember"}
        applications:
          type: array
          items: {$ref: "#/components/schemas/StatusApplication"}
        listeners:
          type: array
          items:
            type: object
            required: [name, address, protocol, bound]
            properties:
              name: {type: string}
              address: {type: string}
              protocol: {type: string}
              bound: {type: boolean}
        certificates:
          type: array
          items:
            type: object
            required: [name, source, hosts]
            properties:
              name: {type: string}
              source: {type: string}
              hosts: {$ref: "#/components/schemas/Names"}
              not-before: {$ref: "#/components/schemas/Time"}
              not-after: {$ref: "#/components/schemas/Time"}
              problem: {type: string}
        problems:
          type: array
          items: {$ref: "#/components/schemas/StatusProblem"}
    StatusProblem:
      type: object
      required: [object, severity, summary, message, since]
      properties:
        object: {type: string}
        severity: {enum: [error, warning]}
        summary: {type: string}
        condition: {type: string}
        endpoint: {type: string}
        message: {type: string}
        since: {$ref: "#/components/schemas/Time"}
    StatusMember:
      type: object
      required: [id, name, role, address, state, self]
      properties:
        id: {type: string}
        name: {type: string}
        host: {type: string}
        role: {enum: [load-balancer, backend]}
        address: {type: string}
        state: {type: string}
        self: {type: boolean}
        trust: {enum: [none, secret, token]}
        claims:
          type: object
          description: Limits of the member's token
          properties:
            domains: {$ref: "#/components/schemas/Names"}
            ports: {$ref: "#/components/schemas/Names"}
            addresses: {$ref: "#/components/schemas/Names"}
    StatusApplication:
      type: object
      required: [name, protocol, routes, endpoints, waiting]
      properties:
        name: {type: string}
        protocol: {type: [string, "null"]}
        routes: {$ref: "#/components/schemas/Names"}
        waiting: {type: integer, description: Requests that wait for an endpoint}
        forgotten-at: {$ref: "#/components/schemas/Time"}
        endpoints:
          type: array
          items:
            type: object
            required: [member, address, weight, version, suspected, conditions]
            properties:
              member: {type: string}
              address: {type: string}
              name: {type: string, description: "What its backend calls it, such as the name of a container. Absent for a plain port"}
              weight: {type: integer}
              in-flight: {type: integer}
              version: {type: [string, "null"]}
              suspected: {type: boolean}
              conditions:
                type: object
                description: What is wrong or unusual, and since when
                additionalProperties: {$ref: "#/components/schemas/Time"}
