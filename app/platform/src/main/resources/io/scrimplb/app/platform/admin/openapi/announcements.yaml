# Applications that servers announce without a backend process.
paths:
  /api/v1/announcements:
    get:
      summary: The applications that servers announced without a backend process
      responses:
        "200":
          description: All announcements
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Announcements"}
  /api/v1/announcements/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: Name of the application
        schema: {type: string}
        example: blog
    get:
      summary: The announcements of one application that are visible to the token
      responses:
        "200":
          description: At least one announcement
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Announcements"}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: Announce an application on a server, or renew its lease
      parameters:
        - name: lease
          in: query
          description: Time until the announcement expires unless it is renewed, from 5s to 1h
          schema: {type: string, default: 60s}
      requestBody:
        required: true
        description: An application as in applications, and its address
        content:
          application/json:
            schema:
              type: object
              properties:
                address:
                  type: string
                  description: "IP address of the application. Default: the source address of the request"
                port: {type: integer, description: Required unless a filter responds to all requests}
                domains: {type: array, items: {type: string}}
            example: {port: 8081, domains: [blog.example.com]}
      responses:
        "200":
          description: Clients can reach the application
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Announcement"}
        "202":
          description: The announcement was accepted, but it is provisional or clients cannot reach this server; see `message`
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Announcement"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Withdraw a server's announcement
      parameters:
        - name: address
          in: query
          description: "IP address of the application. Default: the source address of the request"
          schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "202": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Error"}
components:
  schemas:
    Announcements:
      type: object
      properties:
        announcements: {type: array, items: {$ref: "#/components/schemas/Announcement"}}
      required: [announcements]
    Announcement:
      type: object
      properties:
        name: {type: string}
        endpoint: {type: string, description: "Address and port of the application"}
        message: {type: string, description: "Where the application is served, or why it is not"}
        served-at: {type: array, items: {type: string}, description: "URLs; * stands for any host name"}
        problems: {type: array, items: {type: string}}
        announced-by: {type: string}
        lease-seconds: {type: integer}
        left-seconds: {type: integer}
        answered-seconds-ago:
          type: integer
          description: Time since it last passed a health check. Absent if it never did
        failure: {type: string, description: "Why the last health check failed. Absent if it passed"}
        provisional: {type: boolean, description: True if the change is not yet stored on a majority of the known load balancers}
        saved-on: {type: array, items: {type: string}, description: The load balancers that have stored the change}
        missing: {type: object, additionalProperties: {type: string}, description: "The other load balancers, each with a reason"}
      required: [name, endpoint, message, served-at, problems, announced-by, lease-seconds, left-seconds]
