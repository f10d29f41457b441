package io.scrimplb.io;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes an I/O error in a few words. Many JDK exceptions have no message or only a file name, so the reason is
 * apparent only from their class.
 */
public final class IoErrorText {
    /** How many nested causes of an exception to examine. The limit guards against circular chains. */
    private static final int MAX_CAUSES = 10;

    private static final String UNKNOWN_HOST = "the host name is not known";

    private IoErrorText() {}

    /** Returns a one-line description. It includes the exception's class name only if nothing else is known. */
    public static String text(@Nullable Throwable fault) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = fault; cause != null && causes.size() < MAX_CAUSES; cause = cause.getCause()) {
            causes.add(cause);
        }
        if (causes.isEmpty()) {
            return "failed for an unknown reason";
        }
        // Check for an unknown host name first, because the HTTP client wraps it in an exception that looks like a
        // refused connection.
        if (causes.stream().anyMatch(UnresolvedAddressException.class::isInstance)) {
            return UNKNOWN_HOST;
        }
        return causes.stream()
                .flatMap(cause -> known(cause).stream())
                .findFirst()
                .orElseGet(() -> {
                    Throwable innermost = causes.get(causes.size() - 1);
                    String message = innermost.getMessage();
                    return message == null || message.isBlank()
                            ? "failed unexpectedly (" + innermost.getClass().getSimpleName() + ")"
                            : message.lines().findFirst().orElse("").strip();
                });
    }

    private static Optional<String> known(Throwable fault) {
        if (fault instanceof UnknownHostException) {
            return Optional.of(UNKNOWN_HOST);
        }
        if (fault instanceof HttpConnectTimeoutException) {
            return Optional.of("timed out while connecting");
        }
        if (fault instanceof HttpTimeoutException || fault instanceof SocketTimeoutException) {
            return Optional.of("no answer in time");
        }
        if (fault instanceof ConnectException) {
            return Optional.of("connection refused or unreachable");
        }
        if (fault instanceof ClosedChannelException || fault instanceof EOFException) {
            return Optional.of("the connection was closed");
        }
        if (fault instanceof AccessDeniedException) {
            return Optional.of("permission denied");
        }
        if (fault instanceof NoSuchFileException) {
            return Optional.of("no such file or directory");
        }
        return fault instanceof FileSystemException file ? Optional.ofNullable(file.getReason()) : Optional.empty();
    }
}
