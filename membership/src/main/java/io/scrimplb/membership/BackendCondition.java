package io.scrimplb.membership;

import java.util.Optional;
import java.util.Set;

/**
 * A message in which a backend reports its runtime state. Unlike an {@link MemberDocument}, it is sent often, may get
 * lost, and does not affect routes.
 *
 * <p>Wherever the message lists applications, an entry is either an application name or the identity of a single endpoint.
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
