openapi: 3.1.0
info:
  title: Admin API of Scrimp LB
  version: "1"
  description: >-
    Names are in kebab case, times in RFC 3339, and measured durations in seconds. Fields without a value are omitted.
    Later versions may add fields and values. An error is plain text that says what to do, usually one line. 400 and
    422 mean an invalid request, 401 a missing or wrong token, 403 an insufficient role, 409 a conflict,
    412 that somebody else has changed the document, 413 a body of more than 256 KiB, 429 too many wrong
    tokens, and 503 that you should retry.
servers:
  - url: /
security:
  - token: []
paths:
  /:
    get:
      summary: "The web console on a load balancer, or a page of links on a backend"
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
      summary: Whether the process is alive
      responses:
        "200": {$ref: "#/components/responses/Text"}
  /readyz:
    get:
      summary: Whether the process is ready for clients
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "503":
          description: Not ready. The body lists one reason per line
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
      description: >-
        Unlike this call, the other calls on a load balancer merge the data of all load balancers.
      responses:
        "200":
          description: The status
          content:
            application/json: {schema: {$ref: "#/components/schemas/Status"}}
  /api/v1/drain:
    get:
      x-role: viewer
      summary: The draining applications of this backend, and their requests in flight
      responses:
        "200": {$ref: "#/components/responses/Drain"}
        default: {$ref: "#/components/responses/Error"}
    post:
      x-role: operator
      summary: Drain the applications of this backend
      parameters:
        - {$ref: "#/components/parameters/DrainedApplication"}
      responses:
        "200": {$ref: "#/components/responses/Drain"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/undrain:
    post:
      x-role: operator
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
        The admin-token, or a token that 'scrimp token create' printed. Not needed at the Unix socket.
        x-role names the role that a request needs; an operator may do everything.
  parameters:
    DryRun:
      name: dry-run
      in: query
      description: Validate the change, but do not save it
      schema: {type: boolean}
    DrainedApplication:
      name: app
      in: query
      description: Only this application. By default, all applications
      schema: {type: string}
  responses:
    Text:
      description: Plain text
      content:
        text/plain: {schema: {type: string}}
    Error:
      description: The reason for the error, and what to do
      content:
        text/plain: {schema: {type: string}}
    Drain:
      description: Progress of the drain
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
                description: The long-lived connections among them, such as WebSockets
                additionalProperties: {type: integer}
              load-balancers: {$ref: "#/components/schemas/Names"}
              unanswered: {$ref: "#/components/schemas/Names"}
              unreachable: {$ref: "#/components/schemas/Names"}
  schemas:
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
        revision: {type: integer, description: Revision of the routing table; 0 on a backend}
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
              protocol: {type: string, description: "`http`, `https`, `http3`, `tcp`, `udp`, or `redirect` if it only sends clients to https"}
              bound: {type: boolean, description: "Whether the port is open. If not, the load balancer keeps trying"}
        certificates:
          type: array
          items:
            type: object
            required: [name, source, hosts]
            properties:
              name: {type: string}
              source: {type: string, description: "`file`, `uploaded`, `acme`, `local-ca` or `self-signed`"}
              hosts: {$ref: "#/components/schemas/Names"}
              not-before: {$ref: "#/components/schemas/Time"}
              not-after: {$ref: "#/components/schemas/Time"}
              problem: {type: string, description: What to fix. The current certificate stays in use in the meantime}
        problems:
          type: array
          items: {$ref: "#/components/schemas/StatusProblem"}
    StatusProblem:
      type: object
      required: [code, object, subject, severity, summary, message, hint, since]
      properties:
        code: {type: string, description: "Identifies the kind of problem, such as `application-down`. The reference page Problem codes lists all codes"}
        subject:
          type: object
          description: The two parts of `object`
          required: [kind, name]
          properties:
            kind: {type: string, description: "Such as `application`"}
            name: {type: string, description: "Such as `blog`. Empty if a machine has only one object of this kind"}
        object: {type: string, description: "What has the problem, such as `application blog`, `backend web1` or `listener 443`"}
        severity: {enum: [error, warning], description: "An error means that clients get errors, or that something may be exposed"}
        summary: {type: string, description: "A short sentence, such as `blog is down`"}
        condition: {type: string, description: "For programs: `down`, `slow`, `degraded`, `failing` or `version` for an application, `away` for a machine, `expiry` for a certificate or token. Others may occur"}
        endpoint: {type: string, description: "The address of the endpoint that is to blame, if others work"}
        message: {type: string, description: "What is wrong, beginning with the messages of the causes"}
        hint: {type: string, description: "What to do, beginning with the hints of the causes. May be empty"}
        causes:
          type: array
          description: The problems that lead to this one
          items:
            type: object
            required: [code, message, hint]
            properties:
              code: {type: string}
              message: {type: string}
              hint: {type: string}
        since: {$ref: "#/components/schemas/Time"}
    StatusMember:
      type: object
      required: [id, name, role, address, state, self]
      properties:
        id: {type: string, description: "Identifies this run of the process"}
        name: {type: string, description: "Changes with each restart"}
        host: {type: string, description: "Name of the member's machine, as used in the shared configuration"}
        role: {enum: [load-balancer, backend]}
        address: {type: string}
        state: {type: string, description: "`present` or `suspected`. A backend is `asked` until it has announced its applications, then `confirmed`, and `away` if it has left while its applications still serve"}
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
        routes: {$ref: "#/components/schemas/Names", description: "Such as `:443 blog.example.com/` or `:5432 tcp`"}
        waiting: {type: integer, description: Requests that wait for an endpoint}
        forgotten-at: {$ref: "#/components/schemas/Time", description: When the routes of an application without endpoints will be removed}
        endpoints:
          type: array
          items:
            type: object
            required: [member, address, weight, version, suspected, conditions]
            properties:
              member: {type: string}
              address: {type: string}
              name: {type: string, description: "The backend's name for the endpoint, such as the name of a container. Absent for a plain port"}
              weight: {type: integer}
              in-flight: {type: integer}
              version: {type: [string, "null"]}
              suspected: {type: boolean}
              conditions:
                type: object
                description: "Reasons to avoid the endpoint, each with its start time: `suspected`, `ejected` and the other states of an endpoint"
                additionalProperties: {$ref: "#/components/schemas/Time"}
