package io.scrimplb.membership;

import java.util.Optional;
import java.util.Set;

/**
 * The runtime state of a backend and its applications. Unlike an {@link Announcement}, it changes often, may get lost,
 * and does not affect routes.
 *
 * <p>To refer to a single endpoint, use its {@link Application#identity()} in place of an application name.
 *
 * @param drain present while anything is draining. Load balancers respond with a {@link DrainProgress}
 * @param notReady the applications with a failing local health check, or with a missing directory or socket
 * @param load the host's load, if known
 */
public record BackendCondition(Optional<DrainRequest> drain, Set<String> notReady, Optional<HostLoad> load) {
    public BackendCondition {
        notReady = Set.copyOf(notReady);
    }
}
