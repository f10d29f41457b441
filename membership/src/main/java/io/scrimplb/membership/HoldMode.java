package io.scrimplb.membership;

/**
 * Specifies how load balancers treat an application while its backend is deploying it or putting it to sleep. In every
 * mode, the load balancers send the backend an {@link ApplicationUsage} report.
 */
public enum HoldMode {
    /** Requests are routed normally. The backend wants to know when the application is idle. */
    WATCH,
    /**
     * The backend is following a canary rollout. The load balancers route requests normally, and tell the backend the
     * state of each version.
     */
    CANARY,
    /**
     * The backend is switching the application to new endpoints. Load balancers route requests normally and report the
     * rollout state of each version. They also test whether they can reach the backend's standby endpoints (weight 0).
     */
    SWITCH,
    /** New requests go to the endpoints of other backends, or wait if there are none. */
    PAUSE,
    /**
     * The backend has stopped the application because it was idle. New requests go to other backends. If there are
     * none, the requests wait, which prompts this backend to start the application again.
     */
    SLEEP,
    /** The backend could not start the application. New requests go to other backends, or else get 503. */
    START_FAILED;

    /** Returns whether this mode keeps new requests away from the backend's endpoints. */
    public boolean holds() {
        return this == PAUSE || this == SLEEP || this == START_FAILED;
    }
}
