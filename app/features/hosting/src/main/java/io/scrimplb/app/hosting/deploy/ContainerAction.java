package io.scrimplb.app.hosting.deploy;

/** What a deploy does to the containers of an application. */
public enum ContainerAction {
    /** The caller's command creates new containers, and the deploy starts them beside the old ones. */
    REPLACE,
    /** Like {@link #REPLACE}, but requests wait while the old containers stop and the new ones start. */
    REPLACE_IN_PLACE,
    /** Like {@link #REPLACE}, but the command starts the containers too. Compose would also start a previous one. */
    REPLACE_STARTED,
    /** Gives the canary another share of the clients. */
    RESIZE_CANARY,
    PROMOTE,
    /** Withdraws the canary, or else returns to the previous containers. */
    ROLL_BACK;

    boolean needsCommand() {
        return this == REPLACE || this == REPLACE_IN_PLACE || this == REPLACE_STARTED;
    }
}
