package io.scrimplb.membership;

/**
 * Specifies how load balancers treat an application while its backend is deploying it or putting it to sleep. In every
 * mode, the load balancers send the backend an {@link ApplicationUsage} report.
 */
public enum HoldMode {
    /** Requests are routed normally. The backend wants to know when the application is idle. */
    WATCH,
    /** Requests are routed normally. The load balancers' reports include the rollout state of each version. */
    CANARY,
    /**
     * A deployment is waiting for the load balancers to report the state of each version. Meanwhile, the load balancers
     * route requests normally and test whether they can reach the backend's standby endpoints (weight 0).
     */
    SWITCH,
    /** New requests go to the endpoints of other backends, or wait if there are none. */
    PAUSE,
    /**
     * The application is asleep. New requests go to other backends, or wait if there are none. A waiting request makes
     * the backend start the application.
     */
    SLEEP,
    /** The backend could not start the application. New requests go to other backends, or else get 503. */
    START_FAILED;

    /** Returns whether this mode keeps new requests away from the backend's endpoints. */
    public boolean holds() {
        return this == PAUSE || this == SLEEP || this == START_FAILED;
    }
}
