paths:
  /api/v1/orchestrator:
    get:
      x-role: viewer
      summary: Which orchestrator is the master. The master also reports its measurements and machines
      responses:
        "200":
          description: The orchestrator's state, at most one second old
          content:
            application/json:
              schema:
                type: object
                required: [role, workers, share]
                properties:
                  role: {enum: [master, worker]}
                  master: {type: string, description: Host name. Absent for a moment after the start}
                  workers: {type: array, items: {type: string}, description: The orchestrators that share the monitoring work}
                  share: {type: array, items: {type: string}, description: The members that this orchestrator monitors}
                  obstacle: {type: string, description: Why the master does not act}
                  fencing-term: {type: integer, description: The term number passed to actuators}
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
      summary: Make the master stop counting absent load balancers, and make a new primary stop waiting for earlier orders
      responses:
        "202":
          description: Accepted. It takes effect as soon as the master is able to act
          content: {text/plain: {schema: {type: string}}}
        "409":
          description: This load balancer is not the master
          content: {text/plain: {schema: {type: string}}}
