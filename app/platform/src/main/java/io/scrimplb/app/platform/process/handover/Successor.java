package io.scrimplb.app.platform.process.handover;

import io.scrimplb.proxy.WakeProgress;
import java.util.Optional;

/** The load balancer that has taken over, as seen by the one that is finishing its last requests. */
public interface Successor {
    /** Stands for the load balancer's own member ID, which changes with each replacement. */
    String SELF = "";

    /**
     * Begins to wake an application. Repeat the call for as long as requests are waiting. May block, and may be called
     * on any thread.
     *
     * @param member the ID of the member that runs the application, or {@link #SELF}
     * @return empty if the application's state is not known at the moment
     */
    Optional<WakeProgress> wake(String member, String application);
}
