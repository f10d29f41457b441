package io.scrimplb.app.hosting.deploy;

/** What a deploy does to the containers of an application. */
public enum ContainerAction {
    /** The caller's command starts new containers beside the old ones. */
    REPLACE,
    /** Like {@link #REPLACE}, but requests wait, and the old containers are stopped before the command runs. */
    REPLACE_IN_PLACE,
    /** Gives the canary another share of the clients. */
    RESIZE_CANARY,
    PROMOTE,
    /** Withdraws the canary, or else returns to the previous containers. */
    ROLL_BACK;

    boolean needsCommand() {
        return this == REPLACE || this == REPLACE_IN_PLACE;
    }
}
