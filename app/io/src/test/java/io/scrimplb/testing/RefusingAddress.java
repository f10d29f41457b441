package io.scrimplb.testing;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * An address that refuses connections until somebody listens there. A socket that is bound but does not listen holds the port, so
 * that no other program gets it by chance. The one that is told the port can still listen there.
 *
 * <p>Closing frees the port only when the current test has ended. Until then, the test's proxy may still connect to it, and
 * would otherwise reach a server of another test.
 */
public final class RefusingAddress implements Closeable {
    /** A socket that nobody refers to would be closed. */
    private static final Queue<RefusingAddress> LASTING = new ConcurrentLinkedQueue<>();

    private static final Queue<RefusingAddress> CLOSED = new ConcurrentLinkedQueue<>();

    private final Socket holder = new Socket();

    private RefusingAddress() throws IOException {
        holder.setReuseAddress(false);
        holder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        // From now on a server socket may listen here too: each of them has this option.
        holder.setReuseAddress(true);
    }

    public static RefusingAddress open() {
        try {
            return new RefusingAddress();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a port for a server that is started later. It is kept until this process ends. */
    public static int portForLater() {
        RefusingAddress lasting = open();
        LASTING.add(lasting);
        return lasting.port();
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) holder.getLocalSocketAddress();
    }

    public int port() {
        return holder.getLocalPort();
    }

    @Override
    public void close() {
        CLOSED.add(this);
    }

    /** Frees the ports of closed addresses. JUnit loads this extension in every module, and calls it after a test's own. */
    public static final class ReleaseAfterTest implements AfterEachCallback {
        @Override
        public void afterEach(ExtensionContext context) throws IOException {
            for (RefusingAddress closed = CLOSED.poll(); closed != null; closed = CLOSED.poll()) {
                closed.holder.close();
            }
        }
    }
}
