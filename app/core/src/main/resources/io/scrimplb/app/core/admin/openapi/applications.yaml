# What can be read about the whole cluster, from any load balancer.
paths:
  /api/v1/applications:
    get:
      summary: Applications with their traffic and endpoints
      responses:
        "200":
          description: The applications, by name
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/Answered"}
                  - type: object
                    required: [applications]
                    properties:
                      applications:
                        type: array
                        items: {$ref: "#/components/schemas/Application"}
  /api/v1/applications/{name}:
    parameters:
      - {$ref: "#/components/parameters/Name"}
    get:
      summary: One application, with all its domains
      parameters:
        - {$ref: "#/components/parameters/Span"}
      responses:
        "200":
          description: The application
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/Answered"}
                  - {$ref: "#/components/schemas/ApplicationRow"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/applications/{name}/promote:
    parameters:
      - {$ref: "#/components/parameters/Name"}
      - {$ref: "#/components/parameters/ApplicationVersion"}
      - {$ref: "#/components/parameters/OnlyEffects"}
    post:
      summary: Give a version all requests
      responses:
        "200": {$ref: "#/components/responses/Decided"}
        "202": {$ref: "#/components/responses/Decided"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/applications/{name}/hold:
    parameters:
      - {$ref: "#/components/parameters/Name"}
      - {$ref: "#/components/parameters/ApplicationVersion"}
      - {$ref: "#/components/parameters/OnlyEffects"}
    post:
      summary: Keep a canary at its share, or let another version wait
      responses:
        "200": {$ref: "#/components/responses/Decided"}
        "202": {$ref: "#/components/responses/Decided"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/applications/{name}/roll-back:
    parameters:
      - {$ref: "#/components/parameters/Name"}
      - {$ref: "#/components/parameters/ApplicationVersion"}
      - {$ref: "#/components/parameters/OnlyEffects"}
    post:
      summary: Take the requests away from a version
      responses:
        "200": {$ref: "#/components/responses/Decided"}
        "202": {$ref: "#/components/responses/Decided"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/applications/{name}/resume:
    parameters:
      - {$ref: "#/components/parameters/Name"}
      - {$ref: "#/components/parameters/ApplicationVersion"}
      - {$ref: "#/components/parameters/OnlyEffects"}
    post:
      summary: Forget what was decided about a version
      responses:
        "200": {$ref: "#/components/responses/Decided"}
        "202": {$ref: "#/components/responses/Decided"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/routes:
    get:
      summary: Where clients reach applications
      parameters:
        - name: application
          in: query
          description: Only the routes of this application
          schema: {type: string}
          example: hello
      responses:
        "200":
          description: The routes
          content:
            application/json: {schema: {$ref: "#/components/schemas/RouteList"}}
  /api/v1/requests:
    get:
      summary: The last requests that failed or were slow, the newest first
      description: >-
        A request failed if the client got a status of 500 or more, an incomplete response, or none. It was slow if it
        took three times as long as 95 of 100 requests before, and at least 0.1 seconds. Each load balancer keeps 25
        of each kind for an application.
      parameters:
        - name: application
          in: query
          description: Only the requests to this application
          schema: {type: string}
      responses:
        "200":
          description: 200 requests at most
          content:
            application/json: {schema: {$ref: "#/components/schemas/RequestList"}}
  /api/v1/log:
    get:
      summary: The last requests with their clients, the newest first
      description: Viewers do not get the clients
      parameters:
        - name: filter
          in: query
          description: A part of the URL, the method, the client, the request id or the label
          schema: {type: string}
        - name: status
          in: query
          description: Only those with such a status
          schema: {enum: [1xx, 2xx, 3xx, 4xx, 5xx]}
        - name: application
          in: query
          description: Only the requests to this application
          schema: {type: string}
        - name: errors
          in: query
          description: Only those that failed
          schema: {type: boolean}
        - name: limit
          in: query
          description: How many
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: within
          in: query
          description: Only those that have ended in the last seconds
          schema: {type: integer, minimum: 0}
      responses:
        "200":
          description: The requests
          content:
            application/json: {schema: {$ref: "#/components/schemas/Log"}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/events:
    get:
      summary: What has changed, the newest last
      description: >-
        Each load balancer remembers 1,000 events, also over a restart. With `Accept: text/event-stream`, it sends
        events as they happen, for an hour. It has 32 such streams, 16 for one client; another one ends the oldest.
      parameters:
        - name: since
          in: query
          description: Only later events
          schema: {$ref: "#/components/schemas/Time"}
        - name: limit
          in: query
          description: Only the newest ones. Not for a stream
          schema: {type: integer, minimum: 1}
        - name: object
          in: query
          description: Only those about this, such as "application blog". Not for a stream
          schema: {type: string}
        - name: Last-Event-ID
          in: header
          description: Continues after this event
          schema: {type: string}
      responses:
        "200":
          description: The events
          content:
            application/json: {schema: {$ref: "#/components/schemas/EventList"}}
            text/event-stream: {schema: {type: string}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/load-balancers:
    get:
      summary: Load balancers with their traffic, CPU and memory
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/LoadBalancerList"}}
  /api/v1/members:
    get:
      summary: Load balancers and backends
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/MemberList"}}
  /api/v1/listeners:
    get:
      summary: Ports for clients
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/ListenerList"}}
  /api/v1/certificates:
    get:
      summary: Certificates for clients
      parameters:
        - name: filter
          in: query
          description: A part of a name
          schema: {type: string}
        - name: limit
          in: query
          description: How many
          schema: {type: integer, minimum: 0}
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/CertificateList"}}
  /api/v1/certificates/{name}/renew:
    parameters:
      - {$ref: "#/components/parameters/Name"}
    post:
      summary: Order a new automatic certificate now, within the limits of the authority
      responses:
        "200":
          description: When it is ordered
          content:
            application/json:
              schema:
                type: object
                required: [message]
                properties:
                  message: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/seeds:
    get:
      summary: Where each load balancer publishes its address
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/SeedList"}}
  /api/v1/problems:
    get:
      summary: What should be fixed
      description: >-
        The list that status, doctor, console and alerts show: errors first, then the oldest.
      parameters:
        - name: limit
          in: query
          description: How many
          schema: {type: integer, minimum: 0}
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/ProblemList"}}
components:
  parameters:
    ApplicationVersion:
      name: version
      in: query
      required: true
      description: As the application's list of versions shows it
      schema: {type: string}
      example: 1.4.2
    OnlyEffects:
      name: dry-run
      in: query
      description: Only tell the effects
      schema: {type: boolean}
  responses:
    Decided:
      description: The decision is in force on this load balancer. With 202 it is provisional
      content:
        application/json:
          schema:
            type: object
            required: [message, effects]
            properties:
              message: {type: string}
              effects: {type: array, items: {type: string}, description: One sentence for each version that does something else now}
              provisional: {type: boolean, description: Whether no majority of the known load balancers has the change on disk}
              saved-on: {type: array, items: {type: string}, description: The load balancers that have it on disk}
              missing: {type: object, additionalProperties: {type: string}, description: "The other load balancers, each with a reason"}
  schemas:
    Answered:
      description: >-
        Every load balancer answers for all of them. Everybody who asks within half a second gets the same answer.
      type: object
      required: [at, answered, unanswered]
      properties:
        at: {$ref: "#/components/schemas/Time", description: "The time of the figures"}
        answered: {$ref: "#/components/schemas/Names"}
        unanswered: {$ref: "#/components/schemas/Names", description: "Load balancers that did not answer in time. Their traffic is missing"}
    LoadBalancerList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [load-balancers]
          properties:
            load-balancers: {type: array, items: {$ref: "#/components/schemas/LoadBalancer"}}
    MemberList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [members]
          properties:
            members: {type: array, items: {$ref: "#/components/schemas/Member"}}
    ListenerList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [listeners]
          properties:
            listeners: {type: array, items: {$ref: "#/components/schemas/Listener"}}
    CertificateList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [certificates]
          properties:
            count: {type: integer, description: Of all that the filter finds}
            certificates: {type: array, items: {$ref: "#/components/schemas/Certificate"}}
    SeedList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [seeds]
          properties:
            seeds: {type: array, items: {$ref: "#/components/schemas/Seed"}}
    ProblemList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [problems]
          properties:
            count: {type: integer, description: Of all problems}
            problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    RouteList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [routes]
          properties:
            routes: {type: array, items: {$ref: "#/components/schemas/Route"}}
    RequestList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [requests]
          properties:
            requests: {type: array, items: {$ref: "#/components/schemas/Request"}}
    Log:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [log]
          properties:
            log: {type: array, items: {$ref: "#/components/schemas/Request"}}
    Request:
      type: object
      required: [time, method, url, status, duration-seconds, slow, load-balancer]
      properties:
        time: {$ref: "#/components/schemas/Time"}
        application: {type: string, description: Missing if no route matched}
        method: {type: string}
        url: {type: string, description: Without the query}
        status: {type: integer, description: 0 if the client got no response}
        duration-seconds: {type: number}
        endpoint: {type: string}
        label: {type: string, description: The endpoint for people}
        member: {type: string}
        error: {type: string, description: Missing if the application itself answered so}
        request-id: {type: string}
        slow: {type: boolean}
        client: {type: string, description: "Only in the log, and only for operators"}
        serial: {type: integer, description: Only in the log. Grows at each load balancer while it runs}
        omitted: {type: integer, description: Only in the log. Requests before this one that were too many to be kept}
        load-balancer: {type: string}
    EventList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [events]
          properties:
            events: {type: array, items: {$ref: "#/components/schemas/Event"}}
    Traffic:
      description: >-
        Rates cover the last 4 to 9 seconds. An error is a response with a status of 500 or more, or one that was cut
        off; for an endpoint also a failed connection. Percentiles cover the last 34 to 69 seconds, measure the time
        to the head of the response, and are wrong by 11 % at most. TCP applications count connections.
      type: object
      properties:
        requests-per-second: {type: number}
        errors-per-second: {type: number}
        in-flight: {type: integer}
        streams: {type: integer, description: "Those in flight that last, such as WebSockets. Only for an endpoint, and missing if it has none"}
        p50-seconds: {type: number}
        p95-seconds: {type: number}
        p99-seconds: {type: number}
    Application:
      allOf:
        - {$ref: "#/components/schemas/Traffic"}
        - type: object
          required: [name, domains, endpoints]
          properties:
            name: {type: string}
            protocol: {type: [string, "null"]}
            domains: {$ref: "#/components/schemas/Names", description: "In lists only the first 20"}
            waiting: {type: integer, description: Requests that wait for an endpoint}
            forgotten-at: {$ref: "#/components/schemas/Time"}
            errors:
              type: object
              description: Errors in a second that load balancers found, by cause
              additionalProperties: {type: number}
            requests-by-load-balancer:
              type: object
              description: Requests in a second, by the name of the load balancer. Those without requests are missing
              additionalProperties: {type: number}
            endpoints: {type: array, items: {$ref: "#/components/schemas/Endpoint"}}
            versions:
              type: array
              description: Those that serve come first. Missing if no endpoint has a version
              items: {$ref: "#/components/schemas/Version"}
    Version:
      type: object
      required: [version, endpoints, state, why, current, held]
      properties:
        version: {type: string, description: Empty for endpoints without a version}
        endpoints: {type: integer}
        state: {enum: [serving, canary, spare, waiting, replaced, rolled-back, standing-in]}
        why: {type: string, description: Completes a sentence that begins with the version}
        current: {type: boolean, description: Whether the others have to be compatible with this one}
        held: {type: boolean}
        percent: {type: integer, description: Share of the clients of a canary}
        progress: {type: string, description: Why an automatic roll-out does not move yet}
    Endpoint:
      allOf:
        - {$ref: "#/components/schemas/Traffic"}
        - type: object
          required: [address, member, state]
          properties:
            address: {type: string, description: "The key in documents. Behind a tunnel it is an invented one"}
            label: {type: string, description: "For people, such as web1:3000"}
            machine: {type: string, description: Missing for a static address}
            name: {type: string, description: "What its backend calls it, such as the name of a container. Absent for a plain port"}
            member: {type: string}
            weight: {type: integer}
            version: {type: [string, "null"]}
            state: {enum: [fit, disabled, draining, leaving, unhealthy, ejected, suspected, unchecked, waiting, held, sleeping], description: "`fit` gets requests. An operator has set `disabled` or `draining`. The backend is about to stop (`leaving`) or does not answer (`suspected`). It has failed checks (`unhealthy`) or requests (`ejected`), or has not passed its first check (`unchecked`). A deploy restarts it (`held`), it is stopped until the next request (`sleeping`), or its version must not serve yet (`waiting`)"}
            since: {$ref: "#/components/schemas/Time"}
            why: {type: string}
            load-balancers: {$ref: "#/components/schemas/Names", description: "Those that see this state, if others see another one"}
    LoadBalancer:
      allOf:
        - {$ref: "#/components/schemas/Traffic"}
        - type: object
          required: [name, id, address, state, self, answered]
          properties:
            name: {type: string}
            id: {type: string}
            address: {type: string}
            state: {type: string}
            self: {type: boolean}
            answered: {type: boolean}
            share: {type: number, description: Of all requests}
            version: {type: string}
            uptime-seconds: {type: number}
            revision: {type: integer}
            connections: {type: integer}
            cpu: {type: number, description: Share of the host's cores}
            memory-bytes: {type: integer}
    Member:
      type: object
      required: [id, name, role, address, state]
      properties:
        id: {type: string}
        name: {type: string}
        host: {type: string, description: Name of its machine}
        role: {enum: [load-balancer, backend]}
        address: {type: string}
        state: {type: string}
        load-balancers: {$ref: "#/components/schemas/Names"}
    Route:
      type: object
      required: [application, listener]
      properties:
        application: {type: string}
        listener: {type: [string, integer]}
        host: {type: string}
        path: {type: string}
        load-balancers: {$ref: "#/components/schemas/Names"}
    Listener:
      type: object
      required: [name, address, protocol, bound]
      properties:
        name: {type: string}
        address: {type: string}
        protocol: {type: string}
        bound: {type: boolean}
        load-balancers: {$ref: "#/components/schemas/Names"}
    Certificate:
      type: object
      required: [name, source, hosts]
      properties:
        name: {type: string}
        source: {type: string}
        hosts: {$ref: "#/components/schemas/Names"}
        not-before: {$ref: "#/components/schemas/Time"}
        not-after: {$ref: "#/components/schemas/Time"}
        problem: {type: string}
        load-balancers: {$ref: "#/components/schemas/Names"}
    Seed:
      type: object
      required: [provider, location]
      properties:
        provider: {type: string}
        location: {type: string}
        published: {$ref: "#/components/schemas/Time"}
        problem: {type: string}
        load-balancers: {$ref: "#/components/schemas/Names"}
    Problem:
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
        condition: {type: string, description: "For programs: `down`, `degraded`, `failing` or `version` for an application, `away` for a machine, `expiry` for a certificate or token. Others may occur"}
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
        load-balancers: {$ref: "#/components/schemas/Names"}
    Event:
      type: object
      required: [time, severity, kind, object, message]
      properties:
        time: {$ref: "#/components/schemas/Time"}
        severity: {enum: [info, warning, error], description: "With an error, clients get errors"}
        kind: {type: string, description: "`member-joined`, `-left`, `-suspected`, `-recovered`; `load-balancer-started`; `application-appeared`, `-gone`, `-lost`, `-recovered`; `requests-failing`, `-recovered`; `version-started`, or `version-` and its state; `endpoint-` and its state; `configuration-changed`; `certificate-renewed`, `-failing`; `problem-began`, `-ended`; `master-elected`; `machine-ordered`, `-joined`, `-draining`, `-removed`, `-lost`, `-failed`; `scaling-limited`, `-dry-run`"}
        revision: {type: string, description: That a change of the configuration has made}
        undo: {type: boolean, description: Whether that is still the current revision of its document}
        object: {type: string}
        label: {type: string, description: What people call the object}
        application: {type: string, description: The application that is affected}
        machine: {type: string, description: The machine that is affected}
        message: {type: string}
        load-balancers: {$ref: "#/components/schemas/Names"}
