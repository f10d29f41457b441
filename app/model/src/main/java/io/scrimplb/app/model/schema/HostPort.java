package io.scrimplb.app.model.schema;

import io.scrimplb.io.IpLiteral;

/**
 * A host and a port. Host names are not resolved.
 *
 * @param host IP address without brackets, or a host name
 * @param port 0 to 65535; 0 lets the system choose a free port
 */
public record HostPort(String host, int port) {
    @Override
    public String toString() {
        return IpLiteral.withPort(host, port);
    }
}
