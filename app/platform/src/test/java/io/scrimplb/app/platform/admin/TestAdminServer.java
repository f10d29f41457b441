package io.scrimplb.app.platform.admin;

import io.scrimplb.app.platform.process.StartException;

/** Starts admin servers that listen at a TCP address. */
public final class TestAdminServer {
    private TestAdminServer() {}

    public static AdminServer start(AdminSettings settings, AdminSources sources) throws StartException {
        AdminServer server = new AdminServer(sources);
        try {
            server.listen(settings);
            return server;
        } catch (StartException e) {
            server.close();
            throw e;
        }
    }
}
