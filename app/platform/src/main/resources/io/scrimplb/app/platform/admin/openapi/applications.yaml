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
      summary: Send all requests to a version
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
      summary: Keep a canary at its current share, or put another version on hold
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
      summary: Stop sending requests to a version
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
      summary: Clear earlier decisions about a version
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
  /api/v1/events:
    get:
      summary: Recent events, oldest first
      description: Each load balancer remembers 1,000 events, even across restarts.
      parameters:
        - name: since
          in: query
          description: Only events after this time
          schema: {$ref: "#/components/schemas/Time"}
        - name: until
          in: query
          description: Only events before this time
          schema: {$ref: "#/components/schemas/Time"}
        - name: application
          in: query
          description: Leaves out the events of other applications, but not those of machines
          schema: {type: string}
        - name: limit
          in: query
          description: Maximum number of recent events to return
          schema: {type: integer, minimum: 1}
        - name: object
          in: query
          description: Only events about this object, such as `application blog`
          schema: {type: string}
      responses:
        "200":
          description: The events
          content:
            application/json: {schema: {$ref: "#/components/schemas/EventList"}}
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
      summary: The ports on which clients connect
      responses:
        "200":
          description: The list
          content:
            application/json: {schema: {$ref: "#/components/schemas/ListenerList"}}
  /api/v1/certificates:
    get:
      summary: The certificates presented to clients
      parameters:
        - name: filter
          in: query
          description: Text to search for in the names and applications, or a name below a wildcard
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
      summary: Order a new automatic certificate now, subject to the CA's rate limits
      responses:
        "200":
          description: When the certificate will be ordered
          content:
            application/json:
              schema:
                type: object
                required: [message]
                properties:
                  message: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/local-ca:
    post:
      summary: Get the root certificate for local names in order to trust it. The root is created if there is none
      parameters:
        - {name: replace, in: query, description: Discard the root and create a new one, schema: {type: boolean}}
      responses:
        "200":
          description: The root certificate, without its key
          content:
            application/json:
              schema:
                type: object
                required: [certificate, fingerprint]
                properties:
                  certificate: {type: string, description: The certificate as Base64-encoded DER}
                  fingerprint: {type: string, description: The certificate's SHA-256 hash in hexadecimal}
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
      summary: Current problems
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
      description: The version, as shown in the application's list of versions
      schema: {type: string}
      example: 1.4.2
    OnlyEffects:
      name: dry-run
      in: query
      description: Report the effects without applying the change
      schema: {type: boolean}
  responses:
    Decided:
      description: The decision is in effect on this load balancer. Status 202 means that it is provisional
      content:
        application/json:
          schema:
            type: object
            required: [message, effects]
            properties:
              message: {type: string}
              effects: {type: array, items: {type: string}, description: One sentence for each version whose state has changed}
              provisional: {type: boolean, description: True if the change is not yet stored on a majority of the known load balancers}
              saved-on: {type: array, items: {type: string}, description: The load balancers that have stored the change}
              missing: {type: object, additionalProperties: {type: string}, description: "The other load balancers, each with a reason"}
  schemas:
    Answered:
      description: >-
        Any load balancer returns the data of all load balancers. Responses are cached for half a second.
      type: object
      required: [at, answered, unanswered]
      properties:
        at: {$ref: "#/components/schemas/Time", description: When the data was collected}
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
            count: {type: integer, description: Total number of entries that match the filter}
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
            count: {type: integer, description: Total number of problems}
            problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    RouteList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [routes]
          properties:
            routes: {type: array, items: {$ref: "#/components/schemas/Route"}}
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
        off; for an endpoint, a failed connection also counts. Percentiles cover the last 34 to 69 seconds, measure
        the time to the response header, and are accurate to within 11 %. TCP applications count connections.
      type: object
      properties:
        requests-per-second: {type: number}
        errors-per-second: {type: number}
        in-flight: {type: integer}
        streams: {type: integer, description: "Open long-lived connections, such as WebSockets. Only for an endpoint, and missing if it has none"}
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
            domains: {$ref: "#/components/schemas/Names", description: Limited to the first 20 in lists}
            waiting: {type: integer, description: Requests that wait for an endpoint}
            forgotten-at: {$ref: "#/components/schemas/Time"}
            errors:
              type: object
              description: Errors per second detected by the load balancers, by cause
              additionalProperties: {type: number}
            requests-by-load-balancer:
              type: object
              description: Requests per second, by load balancer name. Idle load balancers are omitted
              additionalProperties: {type: number}
            endpoints: {type: array, items: {$ref: "#/components/schemas/Endpoint"}}
            versions:
              type: array
              description: Serving versions come first. Absent if no endpoint has a version
              items: {$ref: "#/components/schemas/Version"}
    Version:
      type: object
      required: [version, endpoints, state, why, current, held]
      properties:
        version: {type: string, description: Empty for endpoints without a version}
        endpoints: {type: integer}
        state: {enum: [serving, canary, spare, waiting, replaced, rolled-back, standing-in]}
        why: {type: string, description: Completes a sentence that begins with the version}
        current: {type: boolean, description: Whether this is the version that other versions must be compatible with}
        held: {type: boolean}
        percent: {type: integer, description: Share of the clients that a canary gets}
        progress: {type: string, description: Why an automatic roll-out has not advanced yet}
    Endpoint:
      allOf:
        - {$ref: "#/components/schemas/Traffic"}
        - type: object
          required: [address, member, state]
          properties:
            address: {type: string, description: "Identifies the endpoint in documents. For an endpoint behind a tunnel, the address is synthetic"}
            label: {type: string, description: "Human-readable name, such as web1:3000"}
            machine: {type: string, description: Absent for a static address}
            name: {type: string, description: "The backend's name for the endpoint, such as the name of a container. Absent for a plain port"}
            member: {type: string}
            weight: {type: integer}
            version: {type: [string, "null"]}
            state: {enum: [fit, disabled, draining, leaving, unhealthy, ejected, suspected, unchecked, waiting, held, sleeping], description: "`fit`: gets requests. `disabled`, `draining`: set by an operator. `leaving`: its backend is shutting down. `suspected`: its backend is not responding. `unhealthy`: failed health checks. `ejected`: failed requests. `unchecked`: has not passed its first check. `held`: a deploy is restarting it. `sleeping`: stopped until the next request. `waiting`: its version is on hold"}
            since: {$ref: "#/components/schemas/Time"}
            why: {type: string}
            load:
              type: object
              description: Only with the policy `drf`. The size of the server, and the highest estimate of its use by any load balancer
              required: [cpu, cores, memory, memory-bytes]
              properties:
                cpu: {type: number, description: Share of the cores. More than 1 if the requests need more than there is}
                cores: {type: number}
                memory: {type: number, description: Share of the memory}
                memory-bytes: {type: integer}
            load-balancers: {$ref: "#/components/schemas/Names", description: "The load balancers that report this state, if they do not all agree"}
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
            share: {type: number, description: Share of all requests}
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
        address: {type: string, description: Several addresses are separated by commas.}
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
        note: {type: string, description: "A limit that is no problem, such as Only behind Cloudflare"}
        applications: {type: array, items: {type: string}, description: The applications that it serves}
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
        headline: {type: string, description: "The summary with the application's first domain in place of its name. Only in lists of the whole cluster"}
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
        load-balancers: {$ref: "#/components/schemas/Names"}
    Event:
      type: object
      required: [time, severity, kind, object, message]
      properties:
        time: {$ref: "#/components/schemas/Time"}
        severity: {enum: [info, warning, error], description: "`error` means that clients are affected"}
        kind: {type: string, description: "`member-joined`, `-left`, `-suspected`, `-recovered`; `load-balancer-started`; `application-appeared`, `-gone`, `-lost`, `-recovered`; `requests-failing`, `-recovered`; `version-started`, or `version-` and its state; `endpoint-` and its state; `configuration-changed`, `certificate-changed`, `credential-changed`, `ban-changed` and `deployment-changed`, whose message names the author; `backend-configuration-changed` and `backend-deployment-changed` for commands on a backend; `certificate-renewed`, `-failing`; `protection-lost`; `protection-inherited`, once when a route begins to inherit; `problem-began`, `-ended`; `master-elected`; `machine-ordered`, `-joined`, `-draining`, `-removed`, `-lost`, `-failed`; `scaling-limited`, `-dry-run`"}
        revision: {type: string, description: The revision created by a configuration change}
        undo: {type: string, description: "While the change can be undone, the path to POST to, with the revision as If-Match"}
        object: {type: string}
        label: {type: string, description: "What people call the object, such as the first domain that an application had at that time"}
        application: {type: string, description: The application that is affected}
        machine: {type: string, description: The machine that is affected}
        message: {type: string}
        load-balancers: {$ref: "#/components/schemas/Names"}
