package io.scrimplb.app.access.api;

import io.scrimplb.app.access.auth.oidc.RemovedUsers;
import io.scrimplb.app.access.config.ConsoleConfig;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Ends one person's sessions with applications and with the console, on all load balancers. Thread-safe. */
public final class UserSessionsResource implements Resource.Handler {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** The longest subject that a provider may send. An e-mail address is no longer. */
    private static final int MAX_NAME_CHARS = 255;

    /** @param consoleAdmits whether this load balancer's settings for the console let the user log in again */
    private record Ended(boolean consoleAdmits) {}

    private final RemovedUsers removed;
    private final ConsoleSessions console;
    private final Supplier<Optional<ConsoleConfig>> config;

    public UserSessionsResource(
            RemovedUsers removed, ConsoleSessions console, Supplier<Optional<ConsoleConfig>> config) {
        this.removed = removed;
        this.console = console;
        this.config = config;
    }

    public Resource resource() {
        return new Resource("DELETE", "/api/v1/users/{name}/sessions", Access.OPERATE, this);
    }

    @Override
    public Reply answer(AdminRequest request) {
        String user = request.variable("name");
        if (user.isBlank() || user.length() > MAX_NAME_CHARS || request.isDryRun()) {
            return Reply.text(400, "nothing was changed; give a name or an e-mail address, and no dry-run");
        }
        CompletableFuture<Optional<Replication>> both =
                console.endAll(user).thenCombine(removed.add(user), (ended, saved) -> Optional.of(saved));
        return TimeLimit.awaitOrElse(both, TIMEOUT, Optional.empty())
                .map(saved -> ReplicatedReply.of(saved, new Ended(consoleAdmits(user)))
                        .withChange(Change.of(Change.Kind.CONFIGURATION, user, "logged out everywhere")))
                .orElseGet(() -> Reply.text(504, "the sessions may not have ended; repeat the request"));
    }

    private boolean consoleAdmits(String user) {
        String address = user.toLowerCase(Locale.ROOT);
        return config.get().stream()
                .flatMap(settings -> settings.roles().stream())
                .anyMatch(role -> role.users().containsKey(user)
                        || (user.contains("@")
                                && role.emails().stream()
                                        .anyMatch(entry -> AuthSpec.coversEmail(entry, address, false))));
    }
}
