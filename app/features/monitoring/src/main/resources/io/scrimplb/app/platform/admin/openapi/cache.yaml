# The cache of responses.
paths:
  /api/v1/cache:
    get:
      summary: The hits, objects and memory of each application whose cache is on
      description: The figures are sums over all load balancers. Each counts requests from its own start.
      parameters:
        - name: application
          in: query
          description: Only this application
          schema: {type: string}
      responses:
        "200":
          description: The applications, sorted by name
          content:
            application/json: {schema: {$ref: "#/components/schemas/CacheList"}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cache/{name}/purge:
    post:
      summary: Drop an application's cached responses on all load balancers. Takes up to 5 seconds
      description: The status is 404 if there is no such application, and 409 if its cache is off.
      parameters:
        - {name: name, in: path, required: true, description: The application, example: blog, schema: {type: string}}
      responses:
        "200":
          description: At least one load balancer has dropped them. `complete` says whether all have
          content:
            application/json: {schema: {$ref: "#/components/schemas/CachePurge"}}
        default: {$ref: "#/components/responses/Error"}
components:
  schemas:
    CacheList:
      allOf:
        - {$ref: "#/components/schemas/Answered"}
        - type: object
          required: [cache, children]
          properties:
            cache: {type: array, items: {$ref: "#/components/schemas/CacheReport"}}
            children: {$ref: "#/components/schemas/Names", description: "The child load balancers that serve `application`. Their caches are not included"}
    CacheReport:
      type: object
      required: [name, objects, bytes, requests, hits, outcomes]
      properties:
        name: {type: string}
        objects: {type: integer}
        bytes: {type: integer, description: "The memory that the objects use, with their compressed copies"}
        requests: {type: integer}
        hits: {type: integer, description: The requests that were answered from the cache}
        outcomes:
          type: array
          description: The outcomes that have occurred, beginning with the most frequent
          items:
            type: object
            required: [outcome, kind, description, requests]
            properties:
              outcome: {type: string}
              kind: {enum: [hit, stored, not-stored]}
              description: {type: string}
              requests: {type: integer}
    CachePurge:
      type: object
      required: [message, complete, objects, bytes, purged, unanswered, children]
      properties:
        message: {type: string}
        complete: {type: boolean, description: "Whether `unanswered` and `children` are empty"}
        objects: {type: integer}
        bytes: {type: integer}
        purged: {$ref: "#/components/schemas/Names", description: The load balancers that have dropped the responses}
        unanswered: {$ref: "#/components/schemas/Names", description: "Load balancers that did not confirm, and may still serve old responses"}
        children: {$ref: "#/components/schemas/Names", description: "Child load balancers that serve the application. Purge their caches there"}
