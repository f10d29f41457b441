package io.scrimplb.proxy.transport;

import java.net.ConnectException;

/**
 * Thrown when a tunneled connection fails or cannot be opened. Other connections to the same host may still work.
 *
 * <p>This exception is common, so it omits the stack trace.
 */
public final class TunnelException extends ConnectException {
    private static final long serialVersionUID = 1L;

    private static final String FULL = "its tunnel is full";

    private final boolean missing;

    /** @param reason in a few words, for the log */
    public TunnelException(String reason) {
        this(reason, false);
    }

    private TunnelException(String reason, boolean missing) {
        super(reason);
        this.missing = missing;
    }

    /** Returns an exception indicating that the tunnel is down. The backend will probably reconnect soon. */
    public static TunnelException missing(String reason) {
        return new TunnelException(reason, true);
    }

    /** Returns an exception for a tunnel or backend that has reached its stream limit. */
    public static TunnelException full() {
        return new TunnelException(FULL);
    }

    /** Returns whether an exception was created by {@link #full}. */
    public static boolean isFull(Throwable cause) {
        return cause instanceof TunnelException && FULL.equals(cause.getMessage());
    }

    /** Returns whether an exception was created by {@link #missing}. */
    public static boolean isMissing(Throwable cause) {
        return cause instanceof TunnelException tunnel && tunnel.missing;
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
