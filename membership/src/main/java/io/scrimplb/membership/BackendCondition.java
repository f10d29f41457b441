package io.scrimplb.membership;

import java.util.Optional;
import java.util.Set;

/**
 * The current runtime state of a backend and its applications. Unlike an {@link Announcement}, it changes often, may be
 * lost, and does not affect routes. Wherever an application name is expected, the {@link Application#identity()} of a
 * single endpoint may be used instead.
 *
 * @param drain present while anything is draining. Load balancers respond with a {@link DrainProgress}
 * @param notReady the applications that fail the backend's own health checks or whose directory or socket is missing
 * @param load the host's load, if known
 */
public record BackendCondition(Optional<DrainRequest> drain, Set<String> notReady, Optional<HostLoad> load) {
    public BackendCondition {
        notReady = Set.copyOf(notReady);
    }
}
