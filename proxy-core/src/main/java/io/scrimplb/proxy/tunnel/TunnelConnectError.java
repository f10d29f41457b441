package io.scrimplb.proxy.tunnel;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.transport.TunnelException;
import java.net.ConnectException;
import org.jspecify.annotations.Nullable;

/** The reasons why a backend cannot connect a stream, with their response status codes. */
enum TunnelConnectError {
    NOT_ANNOUNCED("403"),
    REFUSED("502"),
    FULL("503"),
    SILENT("504");

    final String status;

    TunnelConnectError(String status) {
        this.status = status;
    }

    /**
     * Converts a backend's error status into a connect exception, so that callers can handle it like the failure of a
     * direct connection. The status is left out of the message, because it is untrusted input from another host.
     */
    static ConnectException failureOf(@Nullable CharSequence status) {
        if (status != null && SILENT.status.contentEquals(status)) {
            return new ConnectTimeoutException("no response from the application behind the tunnel");
        }
        if (status != null && FULL.status.contentEquals(status)) {
            return TunnelException.full();
        }
        return new TunnelException("connection refused");
    }
}
