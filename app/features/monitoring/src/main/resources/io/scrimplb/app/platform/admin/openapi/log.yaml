# The request log.
paths:
  /api/v1/requests:
    get:
      summary: Recent failed or slow requests, newest first
      description: >-
        A request failed if the client got a status of 500 or more, an incomplete response, or none. It was slow if it
        took three times as long as the 95th percentile of earlier requests, and at least 0.1 seconds.
      parameters:
        - {$ref: "#/components/parameters/LogApplication"}
      responses:
        "200":
          description: At most 200 requests of the last 24 hours
          content:
            application/json: {schema: {$ref: "#/components/schemas/RequestList"}}
  /api/v1/log:
    get:
      summary: The requests of the last week, newest first
      description: >-
        Clients and users are hidden from viewers. With `unrouted`, a client has at most 8 requests in the list of each
        load balancer, unless `client` names it.
      parameters:
        - {$ref: "#/components/parameters/LogSince"}
        - {$ref: "#/components/parameters/LogUntil"}
        - {$ref: "#/components/parameters/LogApplication"}
        - {$ref: "#/components/parameters/LogErrors"}
        - {$ref: "#/components/parameters/LogSlow"}
        - {$ref: "#/components/parameters/LogUnrouted"}
        - {$ref: "#/components/parameters/LogStatus"}
        - {$ref: "#/components/parameters/LogHost"}
        - {$ref: "#/components/parameters/LogPath"}
        - {$ref: "#/components/parameters/LogClient"}
        - {$ref: "#/components/parameters/LogUserAgent"}
        - {$ref: "#/components/parameters/LogReferrer"}
        - {$ref: "#/components/parameters/LogUser"}
        - {$ref: "#/components/parameters/LogCache"}
        - {$ref: "#/components/parameters/LogFilter"}
        - name: within
          in: query
          description: Only requests that finished within this number of seconds
          schema: {type: integer, minimum: 0}
        - name: limit
          in: query
          description: How many
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
      responses:
        "200":
          description: The requests
          content:
            application/json: {schema: {$ref: "#/components/schemas/Log"}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/log/summary:
    get:
      summary: The requests of a period over time, their most frequent values, and the events of that period
      description: >-
        A step is a minute if the period is at most six hours, and otherwise five minutes. A period of more than a week
        is cut to its last week. Clients and users are hidden from viewers.
      parameters:
        - {$ref: "#/components/parameters/LogSince"}
        - {$ref: "#/components/parameters/LogUntil"}
        - {$ref: "#/components/parameters/LogApplication"}
        - {$ref: "#/components/parameters/LogErrors"}
        - {$ref: "#/components/parameters/LogSlow"}
        - {$ref: "#/components/parameters/LogUnrouted"}
        - {$ref: "#/components/parameters/LogStatus"}
        - {$ref: "#/components/parameters/LogHost"}
        - {$ref: "#/components/parameters/LogPath"}
        - {$ref: "#/components/parameters/LogClient"}
        - {$ref: "#/components/parameters/LogUserAgent"}
        - {$ref: "#/components/parameters/LogReferrer"}
        - {$ref: "#/components/parameters/LogUser"}
        - {$ref: "#/components/parameters/LogCache"}
        - {$ref: "#/components/parameters/LogFilter"}
        - name: within
          in: query
          description: The length of the period in seconds, unless `since` is given
          schema: {type: integer, minimum: 1, default: 3600}
        - name: limit
          in: query
          description: How many values of each field
          schema: {type: integer, minimum: 1, maximum: 100, default: 10}
      responses:
        "200":
          description: The summary
          content:
            application/json: {schema: {$ref: "#/components/schemas/LogSummary"}}
        default: {$ref: "#/components/responses/Error"}
components:
  parameters:
    LogSince:
      name: since
      in: query
      description: Only requests that ended at or after this time
      schema: {$ref: "#/components/schemas/Time"}
    LogUntil:
      name: until
      in: query
      description: Only requests that ended before this time
      schema: {$ref: "#/components/schemas/Time"}
    LogApplication:
      name: application
      in: query
      description: Only the requests to this application
      schema: {type: string}
    LogErrors:
      name: errors
      in: query
      description: Only failed requests, which do not include unrouted requests
      schema: {type: boolean}
    LogSlow:
      name: slow
      in: query
      description: Only requests that were slow, but did not fail
      schema: {type: boolean}
    LogUnrouted:
      name: unrouted
      in: query
      description: Only requests that named an unknown host or path, or were too malformed to be routed
      schema: {type: boolean}
    LogStatus:
      name: status
      in: query
      description: Only requests with this status, such as 404, or in this class, such as 4xx
      schema: {type: string}
    LogHost:
      name: host
      in: query
      description: Only requests for this domain
      schema: {type: string}
    LogPath:
      name: path
      in: query
      description: Only requests for exactly this path
      schema: {type: string}
    LogClient:
      name: client
      in: query
      description: Only requests from this address. Needs an operator
      schema: {type: string}
    LogUserAgent:
      name: user-agent
      in: query
      description: Only requests with exactly this user agent, or with none for `-`
      schema: {type: string}
    LogReferrer:
      name: referrer
      in: query
      description: Only requests with exactly this referrer
      schema: {type: string}
    LogUser:
      name: user
      in: query
      description: Only requests by this logged-in user. Needs an operator
      schema: {type: string}
    LogCache:
      name: cache
      in: query
      description: Only requests with this outcome of the cache, such as `hit` or `sets-cookie`
      schema: {type: string}
    LogFilter:
      name: filter
      in: query
      description: Text to search for in the URL, the method, the client, the request id or the label
      schema: {type: string}
  schemas:
    Request:
      type: object
      required: [time, ended, method, url, status, duration-seconds, slow, serial, omitted, load-balancer]
      properties:
        time: {$ref: "#/components/schemas/Time", description: When the request began}
        ended: {$ref: "#/components/schemas/Time"}
        application: {type: string, description: Absent if no route matched}
        method: {type: string}
        url: {type: string, description: The URL without its query}
        status: {type: integer, description: 0 if the client got no response}
        duration-seconds: {type: number}
        endpoint: {type: string}
        label: {type: string, description: Human-readable name of the endpoint}
        member: {type: string}
        error: {type: string, description: Absent if the response came from the application}
        request-id: {type: string}
        slow: {type: boolean}
        client: {type: string, description: "Only in the log, and only for operators"}
        user: {type: string, description: "Who was logged in. Only in the log, and only for operators"}
        user-agent: {type: string}
        referrer: {type: string, description: Without its query}
        cache: {type: string, description: "What the cache did, such as `hit`. Absent if the request was not meant for a cache"}
        cache-description: {type: string, description: The outcome of the cache in words}
        serial: {type: integer, description: "Sequence number, counted per load balancer process. It changes when the log is thinned"}
        omitted: {type: integer, description: "Number of similar requests that were only counted, and that this one stands for"}
        load-balancer: {type: string}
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
    LogSummary:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [since, until, start, step-seconds, requests, errors, p50-seconds, p95-seconds, totals, top, estimated, events]
          properties:
            since: {$ref: "#/components/schemas/Time"}
            until: {$ref: "#/components/schemas/Time"}
            begins: {$ref: "#/components/schemas/Time", description: The time of the oldest request that is kept}
            start: {$ref: "#/components/schemas/Time", description: The start of the first step}
            step-seconds: {type: integer}
            requests: {type: array, items: {type: integer}}
            errors: {type: array, items: {type: integer}}
            p50-seconds: {$ref: "#/components/schemas/Series"}
            p95-seconds: {$ref: "#/components/schemas/Series"}
            totals:
              type: object
              required: [requests, errors]
              properties:
                requests: {type: integer}
                errors: {type: integer}
                p50-seconds: {type: number}
                p95-seconds: {type: number}
            top:
              type: object
              description: The most frequent values of application, host, path, client, user-agent, referrer, user and status, and of cache if it was used
              additionalProperties: {type: array, items: {$ref: "#/components/schemas/TopValue"}}
            estimated: {type: boolean, description: Whether the counts in `top` are estimates}
            events: {type: array, description: "The last 200, oldest first", items: {$ref: "#/components/schemas/Event"}}
    TopValue:
      type: object
      required: [value, requests, errors, seconds]
      properties:
        value: {type: string}
        requests: {type: integer}
        errors: {type: integer}
        seconds: {type: number, description: The sum of the response times}
