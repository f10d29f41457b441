package io.scrimplb.membership;

/**
 * Specifies how load balancers treat an application while its backend is deploying it or putting it to sleep. In every
 * mode, the load balancers send the backend an {@link ApplicationUsage} report.
 */
public enum HoldMode {
    /** Requests are routed normally. The backend wants to know when the application is idle. */
    WATCH,
    /** Requests are routed normally. The backend also wants to know the rollout state of each version. */
    CANARY,
    /**
     * Like {@link #CANARY}, but the deploy cannot continue until the load balancers have reported. They also test
     * whether they can connect to the backend's endpoints with weight 0, which get no requests.
     */
    SWITCH,
    /** New requests go to the endpoints of other backends, or wait if there are none. */
    PAUSE,
    /** Like {@link #PAUSE}, but the backend starts the application when it learns that requests are waiting. */
    SLEEP,
    /** The backend could not start the application. New requests go to other backends, or else get 503. */
    START_FAILED;

    /** Returns whether this mode keeps new requests away from the backend's endpoints. */
    public boolean holds() {
        return this == PAUSE || this == SLEEP || this == START_FAILED;
    }
}
