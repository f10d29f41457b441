package io.scrimplb.proxy.transport;

import java.net.ConnectException;

/**
 * A connection through a tunnel could not be made, or has failed. Like a refusal, and unlike silence, it says nothing about the other
 * connections to that host. Without a stack trace, since most streams end without anybody asking why.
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

    /** The tunnel itself is missing, and its backend probably connects again soon. */
    public static TunnelException missing(String reason) {
        return new TunnelException(reason, true);
    }

    /** The tunnel or its backend takes no further stream. */
    public static TunnelException full() {
        return new TunnelException(FULL);
    }

    /** Whether a failure is one of {@link #full}. */
    public static boolean isFull(Throwable cause) {
        return cause instanceof TunnelException && FULL.equals(cause.getMessage());
    }

    /** Whether a failure is one of {@link #missing}. */
    public static boolean isMissing(Throwable cause) {
        return cause instanceof TunnelException tunnel && tunnel.missing;
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
