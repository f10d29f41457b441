package io.scrimplb.app.platform.admin;

import io.scrimplb.app.platform.process.StartException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Starts admin servers that listen at a TCP address. */
public final class TestAdminServer {
    private TestAdminServer() {}

    public static AdminServer start(
            InetSocketAddress address, @Nullable String token, ApiTokens tokens, AdminSources sources)
            throws StartException {
        AdminServer server = new AdminServer(sources);
        try {
            server.listen(address, token, tokens);
            return server;
        } catch (StartException e) {
            server.close();
            throw e;
        }
    }
}
