package io.scrimplb.proxy.tunnel;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.transport.TunnelException;
import java.net.ConnectException;
import org.jspecify.annotations.Nullable;

/** Why a backend does not connect a stream, as the status of its answer. */
enum TunnelConnectError {
    NOT_ANNOUNCED("403"),
    REFUSED("502"),
    FULL("503"),
    SILENT("504");

    final String status;

    TunnelConnectError(String status) {
        this.status = status;
    }

    /** The failure that a socket would have had. The text of the status is not used, because it comes from another host. */
    static ConnectException failureOf(@Nullable CharSequence status) {
        if (status != null && SILENT.status.contentEquals(status)) {
            return new ConnectTimeoutException("no response from the application behind the tunnel");
        }
        if (status != null && FULL.status.contentEquals(status)) {
            return full();
        }
        return new TunnelException("connection refused");
    }

    static ConnectException full() {
        return TunnelException.full();
    }
}
