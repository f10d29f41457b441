package io.scrimplb.app.access.auth;

import io.scrimplb.app.access.auth.oidc.Logouts;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.trust.ClusterSecret;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The load balancer services that password checks and logins depend on.
 *
 * @param workers creates a named worker, which the caller must close
 * @param secrets supplies the secrets that the cluster accepts, current secret first; may be called from any thread
 * @param openLogouts opens the table of logouts, which the caller must close; may be called only once
 * @param failedLogin receives the client address for each wrong password or similar failure, on any thread; must not
 *     block
 * @param bindAgain schedules an update of the proxy's spec, for example after the address of an auth service has
 *     changed; may be called from any thread
 * @param reviewAccess makes the proxy check its running requests again; may be called from any thread
 * @param serviceTimeout the time limit for one request to an auth service or an identity provider
 */
public record AuthContext(
        Function<String, Worker> workers,
        Supplier<List<ClusterSecret>> secrets,
        Supplier<Logouts> openLogouts,
        Metrics metrics,
        Consumer<InetAddress> failedLogin,
        Runnable bindAgain,
        Runnable reviewAccess,
        Duration serviceTimeout) {
    /** The usual {@code serviceTimeout}. It leaves an auth service enough time to refresh a token at its provider. */
    public static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(10);
}
