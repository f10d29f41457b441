# The shared configuration, and what can be changed at a single load balancer.
paths:
  /api/v1/config:
    get:
      summary: All documents of the shared configuration
      parameters:
        - name: kind
          in: query
          description: Only documents of this kind
          schema: {type: string}
      responses:
        "200":
          description: The documents without their content, and the load balancers that share them
          content:
            application/json:
              schema:
                type: object
                required: [documents, store, load-balancers, problems]
                properties:
                  documents:
                    type: array
                    items:
                      type: object
                      required: [document, revision]
                      properties:
                        document: {type: string, description: "Kind and name, such as applications/blog"}
                        revision: {$ref: "#/components/schemas/RevisionId"}
                        number: {type: integer}
                        author: {type: string}
                        time: {$ref: "#/components/schemas/Time"}
                        comment: {type: string}
                        deleted: {type: boolean}
                  store:
                    type: object
                    required: [type]
                    properties:
                      type: {enum: [embedded, postgresql]}
                      way: {enum: [push, pull, copy], description: How database changes currently reach this load balancer}
                      serial: {type: integer, description: The latest database change that this load balancer has received}
                  load-balancers:
                    type: object
                    required: [present, away]
                    properties:
                      present: {$ref: "#/components/schemas/Names"}
                      away: {$ref: "#/components/schemas/Names"}
                      unreachable: {$ref: "#/components/schemas/Names"}
                  problems: {$ref: "#/components/schemas/Names"}
  /api/v1/reference/{kind}:
    get:
      summary: The keys of an application file or a document, as in the configuration reference
      parameters:
        - {name: kind, in: path, required: true, description: "local-applications, or the kind of a document", schema: {type: string}, example: applications}
      responses:
        "200":
          description: Each key, followed by the keys below it
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties:
                  keys:
                    type: array
                    items:
                      type: object
                      required: [key, type, description]
                      properties:
                        key: {type: string, description: "Its path, such as hsts.max-age"}
                        type: {type: string}
                        default-value: {type: string}
                        description: {type: string}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/config/{kind}/{name}:
    parameters:
      - {$ref: "#/components/parameters/Kind"}
      - {$ref: "#/components/parameters/Name"}
    get:
      summary: The content of a document. Its ETag is its revision
      responses:
        "200":
          description: The document
          content:
            application/json: {schema: {type: object}}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: Create or replace a document
      description: >-
        Omitting a password, login or allow list closes its routes. To end that protection, send its key as null, or add
        `unprotect=true`.
      parameters:
        - {name: format, in: query, schema: {enum: [yaml]}, description: "Reads the body as YAML, and reports errors with their lines"}
        - name: strict
          in: query
          description: Also refuses a valid document that this load balancer could not serve, for example because its login is unknown or its route is taken
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object}
            example: {max-in-flight: 200}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        "202": {$ref: "#/components/responses/Change"}
        "412": {$ref: "#/components/responses/Changed"}
        "422": {$ref: "#/components/responses/Invalid"}
        default: {$ref: "#/components/responses/Error"}
    patch:
      summary: Change some fields of a document (JSON merge patch, RFC 7396). Null removes a field, and ends the protection that it gave
      description: "Sending `public: true` also ends protection that the application has lost earlier."
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object}
            example: {max-in-flight: 100}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        "202": {$ref: "#/components/responses/Change"}
        "412": {$ref: "#/components/responses/Changed"}
        "422": {$ref: "#/components/responses/Invalid"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Delete a document. Deleting an application's last definition also clears maintenance and remove-filters from its override
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        "202": {$ref: "#/components/responses/Change"}
        "412": {$ref: "#/components/responses/Changed"}
        "422": {$ref: "#/components/responses/Invalid"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/config/{kind}/{name}/revert:
    parameters:
      - {$ref: "#/components/parameters/Kind"}
      - {$ref: "#/components/parameters/Name"}
    post:
      summary: Restore the content of a revision
      parameters:
        - name: revision
          in: query
          description: By default, the revision before the last change, which is refused if another application has taken its routes. Only that default ends the protection that the change had added
          schema: {$ref: "#/components/schemas/RevisionId"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/Comment"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/Unprotect"}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        "202": {$ref: "#/components/responses/Change"}
        "412": {$ref: "#/components/responses/Changed"}
        "422": {$ref: "#/components/responses/Invalid"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/config/{kind}/{name}/revisions:
    parameters:
      - {$ref: "#/components/parameters/Kind"}
      - {$ref: "#/components/parameters/Name"}
    get:
      summary: The revisions of a document, newest first
      responses:
        "200":
          description: The revisions that are kept, without their content
          content:
            application/json:
              schema:
                type: object
                required: [revisions]
                properties:
                  revisions:
                    type: array
                    items: {$ref: "#/components/schemas/Revision"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/config/{kind}/{name}/revisions/{revision}:
    parameters:
      - {$ref: "#/components/parameters/Kind"}
      - {$ref: "#/components/parameters/Name"}
      - {$ref: "#/components/parameters/Revision"}
    get:
      summary: A revision with its content, and what it changed
      parameters:
        - name: compare
          in: query
          description: Compare with this revision instead of the one before
          schema: {$ref: "#/components/schemas/RevisionId"}
      responses:
        "200":
          description: The revision
          content:
            application/json: {schema: {$ref: "#/components/schemas/Revision"}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/load-balancers/{name}:
    parameters:
      - {$ref: "#/components/parameters/Name"}
    delete:
      summary: Forget a load balancer that will not come back, so that changes no longer wait for it
      responses:
        "200": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/load-balancers/{name}/settings:
    parameters:
      - {$ref: "#/components/parameters/Name"}
    delete:
      summary: End the settings that a former load balancer had in its configuration file
      responses:
        "200": {$ref: "#/components/responses/DroppedSettings"}
        "202": {$ref: "#/components/responses/DroppedSettings"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/effective-config:
    get:
      summary: The configuration of this load balancer, and where each value comes from
      responses:
        "200": {$ref: "#/components/responses/Values"}
  /api/v1/effective-config/{application}:
    parameters:
      - {$ref: "#/components/parameters/Application"}
    get:
      summary: The settings of an application, and where each value comes from
      responses:
        "200": {$ref: "#/components/responses/Values"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/effective-config/{application}/access:
    parameters:
      - {$ref: "#/components/parameters/Application"}
    get:
      summary: The password, login, allow and protected-paths keys of an application, with hashes. Only for operators
      responses:
        "200":
          description: The keys, without filters that have other conditions and without the defaults for all applications
          content:
            application/json:
              schema:
                type: object
                required: [defined, overriding, in-force, replaced, complete, inherited, public]
                properties:
                  defined: {type: object, description: The keys in the application's definition}
                  overriding: {type: object, description: The keys in the document applications/NAME}
                  in-force: {type: object, description: The keys after the document applications/NAME is applied}
                  replaced: {type: array, items: {type: string}, description: The keys that the document replaces}
                  complete: {type: boolean, description: "Whether in-force has all of the protection. It lacks a second allow list, for example"}
                  inherited:
                    type: array
                    description: The filters that some or all of its routes have from other applications
                    items:
                      type: object
                      required: [kind, summary, from]
                      properties:
                        kind: {enum: [identity, network, refusal, unknown], description: It is unknown if an earlier release has announced the filter}
                        summary: {type: string, description: The filter in words}
                        from: {type: string, description: The name of the application that it comes from}
                  public: {type: boolean, description: "Whether the definition or the document applications/NAME says `public: true`"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/effective-config/{application}/definition:
    parameters:
      - {$ref: "#/components/parameters/Application"}
    get:
      summary: The keys with which another machine can define an application, with hashes. Only for operators
      responses:
        "200":
          description: The definition that supplies the routes and settings
          content:
            application/json:
              schema:
                type: object
                required: [keys, kind, member, place]
                properties:
                  keys: {type: object, description: "Without the name, the target and the document applications/NAME"}
                  kind: {enum: [document, configuration, file, container, lease]}
                  member: {type: string, description: The member or lease that offers it}
                  place: {type: string, description: "Where it is defined, in words"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/definitions:
    get:
      summary: Where each application is defined
      parameters:
        - {name: application, in: query, schema: {type: string}, description: Only this application}
      responses:
        "200":
          description: The applications by name, each with its first 20 routes and endpoints
          content:
            application/json:
              schema:
                type: object
                required: [applications]
                properties:
                  applications:
                    type: array
                    items:
                      type: object
                      required: [name, routes, targets, defined-in]
                      properties:
                        name: {type: string}
                        routes: {type: array, items: {type: string}}
                        targets: {type: array, items: {type: string}}
                        defined-in:
                          type: array
                          items:
                            type: object
                            required: [kind, place]
                            properties:
                              kind: {enum: [local, document, machine, lease]}
                              place: {type: string, description: "Human-readable location, such as the path of a file"}
  /api/v1/log-level:
    get:
      summary: The log level of this load balancer
      responses:
        "200": {$ref: "#/components/responses/LogLevel"}
    put:
      summary: Change the log level temporarily
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [level]
              properties:
                level: {enum: [trace, debug, info, warn, error]}
                for: {type: string, description: "From 1s to 1d", default: 10m}
            example: {level: info, for: 1m}
      responses:
        "200": {$ref: "#/components/responses/LogLevel"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: Restore the previous log level
      responses:
        "200": {$ref: "#/components/responses/LogLevel"}
components:
  parameters:
    Kind:
      name: kind
      in: path
      required: true
      description: applications, members, static-backends or defaults
      schema: {type: string}
      example: applications
    Name:
      name: name
      in: path
      required: true
      schema: {type: string}
      example: hello
    Application:
      name: application
      in: path
      required: true
      schema: {type: string}
      example: hello
    Revision:
      name: revision
      in: path
      required: true
      schema: {$ref: "#/components/schemas/RevisionId"}
      example: "0"
    IfMatch:
      name: If-Match
      in: header
      description: Change the document only if it still has this ETag
      schema: {type: string}
    Unprotect:
      name: unprotect
      in: query
      description: >-
        End the protection that this change removes. Otherwise, routes that lose a password, login or allow list by
        omission answer 503. Removing an application never ends its protection
      schema: {type: boolean, default: false}
    Comment:
      name: comment
      in: query
      description: Reason for the change. Its event shows this in place of the changed keys
      schema: {type: string}
      example: more load than expected
  responses:
    Change:
      description: Where the change was saved or, with dry-run, which keys would change. Status 202 means that it is provisional
      headers:
        ETag: {description: The new revision, schema: {type: string}}
      content:
        application/json:
          schema:
            type: object
            required: [message]
            properties:
              message: {type: string, description: "Such as 'saved on 2 of 3: lb-b is away'"}
              provisional: {type: boolean, description: True if a majority of the known load balancers has not yet confirmed the change}
              saved-on: {$ref: "#/components/schemas/Names"}
              missing:
                type: object
                description: Load balancers that get the change later, and why
                additionalProperties: {type: string}
              changes: {$ref: "#/components/schemas/Changes"}
              lost-protection: {$ref: "#/components/schemas/LostProtection"}
              revision: {$ref: "#/components/schemas/RevisionId"}
              number: {type: integer}
              author: {type: string}
              time: {$ref: "#/components/schemas/Time"}
              comment: {type: string}
              deleted: {type: boolean}
    Changed:
      description: Somebody else has changed the document since the revision in If-Match
      content:
        text/plain: {schema: {type: string}}
    Invalid:
      description: The configuration would be invalid. The body lists one problem per line
      content:
        text/plain: {schema: {type: string}}
    DroppedSettings:
      description: The settings no longer apply. The status is 202 if that is not yet stored on a majority of the load balancers
      content:
        application/json:
          schema:
            type: object
            required: [message]
            properties:
              message: {type: string}
              provisional: {type: boolean}
              saved-on: {type: array, items: {type: string}}
              missing: {type: object, additionalProperties: {type: string}}
    LogLevel:
      description: The lowest level that is logged
      content:
        application/json:
          schema:
            type: object
            required: [level]
            properties:
              level: {enum: [trace, debug, info, warn, error]}
              until: {$ref: "#/components/schemas/Time"}
    Values:
      description: The values, by key
      content:
        application/json:
          schema:
            type: object
            required: [values]
            properties:
              values:
                type: array
                items:
                  type: object
                  required: [key, value, origin]
                  properties:
                    key: {type: string}
                    value: {type: [string, "null"], description: Null if it is not set. Secrets are masked}
                    origin: {type: string}
  schemas:
    RevisionId: {type: string}
    Changes:
      type: array
      items:
        type: object
        required: [path]
        properties:
          path: {type: string, description: JSON pointer (RFC 6901)}
          from: {description: Absent if the field is new}
          to: {description: Absent if the field was removed}
    Revision:
      type: object
      required: [revision, author, time, comment, deleted]
      properties:
        revision: {$ref: "#/components/schemas/RevisionId"}
        number: {type: integer, description: Increases with each change to the document}
        author: {type: string, description: Name of the token}
        time: {$ref: "#/components/schemas/Time"}
        comment: {type: string}
        deleted: {type: boolean, description: Whether this change deleted the document}
        state: {enum: [current, lost, replaced, refused]}
        content: {type: object}
        compared-with: {$ref: "#/components/schemas/RevisionId"}
        changes: {$ref: "#/components/schemas/Changes"}
