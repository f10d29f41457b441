paths:
  /api/v1/orchestrator:
    get:
      x-role: viewer
      summary: Who is the master, and on the master what it sees and which machines it has
      responses:
        "200":
          description: At most a second old
          content:
            application/json:
              schema:
                type: object
                required: [role, workers, share]
                properties:
                  role: {enum: [master, worker]}
                  master: {type: string, description: Host name. Missing for a moment after the start}
                  workers: {type: array, items: {type: string}, description: Who has a share}
                  share: {type: array, items: {type: string}, description: The members that this one watches}
                  obstacle: {type: string, description: Why the master does not act}
                  fencing-term: {type: integer, description: What actuators get}
                  machines:
                    type: array
                    items:
                      type: object
                      required: [name, group, state]
                      properties:
                        name: {type: string}
                        group: {type: string}
                        state: {enum: [ordered, running, draining, stopping, removing, removed]}
                  groups:
                    type: array
                    items:
                      type: object
                      required: [name, wants, reason]
                      properties:
                        name: {type: string}
                        wants: {enum: [replace, more, fewer, same, unknown]}
                        reason: {type: string}
        "404":
          description: This load balancer runs no orchestrator
          content: {text/plain: {schema: {type: string}}}
  /api/v1/orchestrator/forget:
    post:
      x-role: operator
      summary: Makes the master stop counting the load balancers that are away, and a new primary stop waiting for earlier orders
      responses:
        "202":
          description: It does so as soon as it may act
          content: {text/plain: {schema: {type: string}}}
        "409":
          description: This load balancer is not the master
          content: {text/plain: {schema: {type: string}}}
