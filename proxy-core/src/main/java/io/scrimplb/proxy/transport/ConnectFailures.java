package io.scrimplb.proxy.transport;

import io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Explains why a connection to an endpoint failed. */
public final class ConnectFailures {
    /** Signals that {@link Dialer} has refused to connect to an admin address. */
    static final class AdminAddressException extends ConnectException {
        private static final long serialVersionUID = 1L;

        AdminAddressException() {
            super("connection refused, because the target is an admin address");
        }
    }

    private ConnectFailures() {}

    /** Returns a short description of a connection failure, such as "connection refused". */
    public static String reason(Throwable cause) {
        String said = String.valueOf(cause.getMessage());
        if (cause instanceof ConnectTimeoutException) {
            return "no answer";
        }
        return cause instanceof NoRouteToHostException || said.contains("No route to host")
                ? "no route to that host"
                : cause instanceof AdminAddressException || said.contains("refused") ? "connection refused" : said;
    }

    /** Returns whether connecting failed because this machine has run out of source ports. */
    public static boolean noLocalPort(Throwable cause) {
        return String.valueOf(cause.getMessage()).contains("Cannot assign requested address");
    }

    /** Returns whether connecting failed because this process has too many open files. */
    public static boolean noFileDescriptor(Throwable cause) {
        return String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT).contains("too many open files");
    }

    /** If the failure has a known cause on this machine, describes the cause and the fix. Otherwise returns null. */
    static @Nullable String remedy(Throwable cause) {
        if (cause instanceof AdminAddressException) {
            return "it is an admin address of Scrimp LB, which must not receive client traffic; correct the"
                    + " application's port, or change admin-address";
        }
        if (noLocalPort(cause)) {
            return "no local port is free; widen the sysctl net.ipv4.ip_local_port_range or add endpoints";
        }
        return noFileDescriptor(cause)
                ? "too many open files; raise the limit (ulimit -n) or lower limits.connections"
                : null;
    }
}
