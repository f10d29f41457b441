package io.scrimplb.proxy.transport.socket;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.net.BindException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.net.SocketException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a socket could not be connected or bound.
 *
 * <p>Errors of the native transport are recognized by their Linux error number. The JDK reports only an exception type
 * and the C library's message, which may be translated. That message is therefore compared both with the English text
 * and with the C library's own text for the error number.
 */
public final class ConnectFailures {
    /** Precedes the error number in the messages of the native transport, whose exceptions may lack a field for it. */
    private static final String BEFORE_ERRNO = "failed with error(-";

    /**
     * Whether translated messages must and can be looked up. A process whose messages are English does not load the
     * native transport for this. The {@code scrimp} launcher turns translation off.
     */
    private static final boolean USES_TRANSLATIONS = mayBeTranslated() && Epoll.isAvailable();

    /**
     * Whether the JDK's messages may be in a language that cannot be looked up. The lookup needs the native transport,
     * which decodes the C library's texts as UTF-8.
     */
    private static final boolean UNKNOWN_LANGUAGE =
            mayBeTranslated() && !(USES_TRANSLATIONS && "UTF-8".equals(System.getProperty("native.encoding")));

    private static final int EPERM = 1;
    private static final int EAGAIN = 11;
    private static final int EACCES = 13;
    private static final int ENFILE = 23;
    private static final int EMFILE = 24;
    private static final int EADDRINUSE = 98;
    private static final int EADDRNOTAVAIL = 99;
    private static final int ENETUNREACH = 101;
    private static final int ETIMEDOUT = 110;
    private static final int ECONNREFUSED = 111;
    private static final int EHOSTUNREACH = 113;

    /** Signals that a connection was not attempted, because its target is an admin address. */
    public static final class AdminAddressException extends ConnectException {
        private static final long serialVersionUID = 1L;

        public AdminAddressException() {
            super("connection refused, because the target is an admin address");
        }
    }

    /** Signals that a stranger's connection was not attempted, because it could only have come from loopback. */
    public static final class NoSourceAddressException extends SocketException {
        private static final long serialVersionUID = 1L;

        public NoSourceAddressException() {
            super("this machine has no address of that IP version except loopback, which a server may trust");
        }
    }

    private ConnectFailures() {}

    /**
     * Initializes this class at startup. Initialization may load a library, which would fail later if the process had
     * run out of file descriptors.
     */
    public static void initialize() {}

    /** Returns a short description of a connection failure, such as "connection refused". */
    public static String reason(Throwable cause) {
        String said = String.valueOf(cause.getMessage());
        if (cause instanceof ConnectTimeoutException) {
            return "no answer";
        }
        return cause instanceof NoRouteToHostException || is(cause, EHOSTUNREACH, "no route to host")
                ? "no route to that host"
                : cause instanceof AdminAddressException || is(cause, ECONNREFUSED, "refused")
                        ? "connection refused"
                        : said;
    }

    /** Returns whether the other side has rejected the connection or datagram. */
    public static boolean isRefused(Throwable cause) {
        // The JDK throws ConnectException only for a refusal or a timeout. The native transport uses it for most
        // errors.
        return is(cause, ECONNREFUSED, "refused")
                || cause instanceof PortUnreachableException
                || (cause instanceof ConnectException && !message(cause).contains(BEFORE_ERRNO) && !isTimeout(cause));
    }

    public static boolean isTimeout(Throwable cause) {
        return cause instanceof ConnectTimeoutException || is(cause, ETIMEDOUT, "timed out");
    }

    /** Returns whether this machine or a router has no route to the address. */
    public static boolean noRoute(Throwable cause) {
        return cause instanceof NoRouteToHostException
                || is(cause, ENETUNREACH, "unreachable")
                || is(cause, EHOSTUNREACH, "no route to host");
    }

    /**
     * Returns whether connecting to a Unix socket failed only because the server's backlog is full.
     *
     * <p>If the message cannot be interpreted, a plain {@link SocketException} counts as a full backlog, because the
     * JDK uses subclasses for a refusal and for denied access. The caller must report a missing socket file with
     * another type too.
     */
    public static boolean isBacklogFull(Throwable cause) {
        return is(cause, EAGAIN, "temporarily unavailable")
                || (UNKNOWN_LANGUAGE && cause.getClass() == SocketException.class);
    }

    /** Returns whether binding is known to have failed because the port is taken. */
    public static boolean isPortInUse(Throwable cause) {
        return is(cause, EADDRINUSE, "in use");
    }

    /** Returns whether the port may be taken. The JDK uses the same exception type for other bind errors. */
    public static boolean mayBePortInUse(Throwable cause) {
        return cause instanceof BindException || isPortInUse(cause);
    }

    /** Returns whether binding failed because this user may not open the port. */
    public static boolean isDenied(Throwable cause) {
        return is(cause, EACCES, "permission denied") || is(cause, EPERM, "not permitted");
    }

    /** Returns whether connecting failed because this machine has run out of source ports. */
    public static boolean noLocalPort(Throwable cause) {
        // Netty wraps the JDK's exception in order to add the remote address.
        boolean notBound = cause instanceof BindException || cause.getCause() instanceof BindException;
        return (notBound && !isDenied(cause)) || is(cause, EADDRNOTAVAIL, "cannot assign requested address");
    }

    /** Returns whether connecting failed because this process has too many open files. */
    public static boolean noFileDescriptor(Throwable cause) {
        return is(cause, EMFILE, "too many open files") || is(cause, ENFILE, "too many open files");
    }

    private static boolean is(Throwable cause, int errno, String englishText) {
        String message = message(cause);
        if (message.contains(BEFORE_ERRNO)) {
            return message.contains(BEFORE_ERRNO + errno + ")");
        }
        return message.contains(englishText) || (USES_TRANSLATIONS && containsTranslation(message, errno));
    }

    /** Java cannot call strerror(3), but the native transport ends its messages with the result of that function. */
    private static boolean containsTranslation(String message, int errno) {
        String sample = message(Errors.newIOException("", -errno));
        return message.contains(sample.substring(sample.indexOf(':') + 1).strip());
    }

    /** The variable {@code LANGUAGE} is a list such as {@code en_GB:de}, and takes precedence over the locale. */
    private static boolean mayBeTranslated() {
        String preferred = System.getenv().getOrDefault("LANGUAGE", "");
        String languages = preferred.isEmpty() ? System.getProperty("user.language", "") : preferred;
        for (String language : languages.split(":", -1)) {
            if (!language.equalsIgnoreCase("C") && !language.startsWith("en")) {
                return true;
            }
        }
        return false;
    }

    private static String message(Throwable cause) {
        return String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
    }

    /** If the failure has a known cause on this machine, describes the cause and the fix. Otherwise returns null. */
    public static @Nullable String remedy(Throwable cause) {
        if (cause instanceof AdminAddressException) {
            return "it is an admin address of Scrimp LB, which must not receive client traffic; correct the"
                    + " application's port, or change admin-address";
        }
        if (cause instanceof NoSourceAddressException) {
            return cause.getMessage()
                    + "; let the application listen on the other IP version, or give it an 'allow' list";
        }
        if (noLocalPort(cause)) {
            return "no local port is free; widen the sysctl net.ipv4.ip_local_port_range or add endpoints";
        }
        return noFileDescriptor(cause)
                ? "too many open files; raise the limit (ulimit -n) or lower limits.connections"
                : null;
    }
}
