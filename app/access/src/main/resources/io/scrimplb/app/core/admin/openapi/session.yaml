# Sessions in the console, and passwords.
paths:
  /api/v1/session:
    get:
      summary: Who the caller is, or how it can log in
      responses:
        "200":
          description: name, role and owner if the caller may read; ways unless it has logged in
          content:
            application/json:
              schema:
                type: object
                properties:
                  name: {type: string}
                  role: {enum: [operator, viewer]}
                  owner: {type: boolean, description: Whether it may invite machines and add applications of this machine}
                  ways: {type: array, items: {enum: [link, token, password]}}
                  login-url: {type: string, description: "Leads a browser through the login, and then to /#/login/TICKET"}
    post:
      summary: Begins a session, with a ticket or with a user and a password
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                ticket: {type: string}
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
      summary: Ends the session of the caller
      responses:
        "200": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/tickets:
    post:
      summary: Makes a link that logs in once, as scrimp console does. Needs the admin-token or the Unix socket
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
                  ssh-forward: {type: string, description: "The value of ssh -L, if only this machine can open the link"}
                  note: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/password-hashes:
    post:
      summary: Makes the hash of a password, as scrimp hash-password does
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
          description: For the filter auth, or for a user of the console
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
      summary: Only at the domain of the console. Asks the login who the user is, and redirects to the page with a ticket
      responses:
        default: {$ref: "#/components/responses/Text"}
