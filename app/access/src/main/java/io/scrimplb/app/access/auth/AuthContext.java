package io.scrimplb.app.access.auth;

import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.membership.trust.ClusterSecret;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What passwords and logins use of their load balancer.
 *
 * @param workers makes a worker with a name; whoever asks for it closes it
 * @param secrets those that the cluster accepts now, the present one first; any thread
 * @param failedLogin gets the client of each wrong password or similar failure, on any thread; must not block
 * @param bindAgain has the present spec bound and applied once more, soon; any thread
 */
public record AuthContext(
        Function<String, Worker> workers,
        Supplier<List<ClusterSecret>> secrets,
        Metrics metrics,
        Consumer<InetAddress> failedLogin,
        Runnable bindAgain) {

    /** Reports a failed login. Only the operator's filters count, or a tenant could get the clients of others banned. */
    public void failed(AuthSpec rule, InetAddress client) {
        if (rule.scope().byOperator()) {
            failedLogin.accept(client);
        }
    }
}
