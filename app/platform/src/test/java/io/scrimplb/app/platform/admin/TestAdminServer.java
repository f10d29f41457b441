package io.scrimplb.app.platform.admin;

import static io.scrimplb.testing.Patience.NEVER;

import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.membership.trust.ClusterSecret;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Starts admin servers that listen at a TCP address, and whose connections have no deadlines. */
public final class TestAdminServer {
    private TestAdminServer() {}

    public static AdminServer start(
            InetSocketAddress address, @Nullable String token, ApiTokens tokens, AdminSources sources)
            throws StartException {
        return start(address, token, tokens, sources, new AdminConnection.Timeouts(NEVER, NEVER, NEVER));
    }

    static AdminServer start(
            InetSocketAddress address,
            @Nullable String token,
            ApiTokens tokens,
            AdminSources sources,
            AdminConnection.Timeouts timeouts)
            throws StartException {
        AdminServer server = new AdminServer(sources, timeouts);
        try {
            server.listen(address, token == null ? ClusterSecret.generate().reveal() : token, tokens);
            return server;
        } catch (StartException e) {
            server.close();
            throw e;
        }
    }
}
