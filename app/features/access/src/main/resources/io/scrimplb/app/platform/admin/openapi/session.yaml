# Sessions in the console, and passwords.
paths:
  /api/v1/session:
    get:
      summary: The caller's identity, or the available login methods
      responses:
        "200":
          description: Contains `name`, `role` and `owner` if the caller has read access, and `ways` if it is not logged in
          content:
            application/json:
              schema:
                type: object
                properties:
                  name: {type: string}
                  role: {enum: [operator, viewer]}
                  owner: {type: boolean, description: Whether the caller may invite machines and add applications on this machine}
                  ways: {type: array, items: {enum: [link, token, password]}}
                  link-command: {type: string, description: The command that prints a login link}
                  login-url: {type: string, description: URL that takes a browser through the login and then to /#/login/TICKET}
    post:
      summary: Start a session, with a ticket or with a user name and password
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                ticket: {type: string}
                device: {type: string, description: "The name in the list of sessions if the ticket is a link, such as Firefox on Linux"}
                user: {type: string}
                password: {type: string}
            example: {user: anna, password: open sesame}
      responses:
        "200":
          description: The token of the session
          content:
            application/json:
              schema:
                type: object
                required: [token, expires]
                properties:
                  token: {type: string}
                  expires: {type: string, format: date-time}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: End the caller's session
      responses:
        "200": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/tickets:
    post:
      summary: Create a single-use login link, as scrimp console does. Requires the admin-token or the Unix socket
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                role: {enum: [operator, viewer], default: operator}
      responses:
        "200":
          description: In a cluster without a secret, the link has no ticket
          content:
            application/json:
              schema:
                type: object
                required: [url]
                properties:
                  url: {type: string}
                  ticket: {type: string}
                  role: {enum: [operator, viewer]}
                  expires: {type: string, format: date-time}
                  ssh-forward: {type: string, description: "Argument for ssh -L, if the link can be opened only on this machine"}
                  note: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/password-hashes:
    post:
      summary: Hash a password, as scrimp hash-password does
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [password]
              properties:
                password: {type: string, description: 1 to 72 bytes}
            example: {password: open sesame}
      responses:
        "200":
          description: A hash for the auth filter or for a console user
          content:
            application/json:
              schema:
                type: object
                required: [hash]
                properties:
                  hash: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /login:
    get:
      summary: Authenticate the user with the configured login, and redirect to the console with a ticket. Available only at the console's domain
      responses:
        default: {$ref: "#/components/responses/Text"}
