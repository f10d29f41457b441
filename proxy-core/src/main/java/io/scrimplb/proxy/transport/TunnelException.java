package io.scrimplb.proxy.transport;

import java.net.ConnectException;

/**
 * A connection through a tunnel could not be made, or has failed. Like a refusal, and unlike silence, it says nothing about the other
 * connections to that host. Without a stack trace, since most streams end without anybody asking why.
 */
public final class TunnelException extends ConnectException {
    private static final long serialVersionUID = 1L;

    /** @param reason in a few words, for the log */
    public TunnelException(String reason) {
        super(reason);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
