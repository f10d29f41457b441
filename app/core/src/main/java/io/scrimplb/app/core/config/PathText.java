package io.scrimplb.app.core.config;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Converts between absolute paths and text, even if a file name cannot be represented in the process's locale. Services
 * often start without a locale, and Java then rejects non-ASCII file names. This class works around that by passing
 * such names through {@code file:} URIs, encoded as UTF-8.
 */
public final class PathText {

    /** The character that Java substitutes for bytes that it cannot decode. */
    private static final char UNDECODABLE = '\uFFFD';

    /**
     * Prepended to a path before calling {@code Path.toUri}, which we use only to obtain the bytes of the name. That
     * method also checks whether the path is a directory, which could block on a slow disk. Under this prefix, the
     * check fails immediately and harmlessly.
     */
    private static final String NOWHERE = "/dev/null";

    private PathText() {}

    /**
     * Converts text to a path, using UTF-8 if the process's locale cannot represent it.
     *
     * @throws InvalidPathException if the text is not a valid path, or if it needs UTF-8 but contains U+FFFD, which
     *     means that the original bytes of the name have been lost
     */
    public static Path parse(String text) {
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            if (!text.startsWith("/") || text.indexOf(UNDECODABLE) >= 0 || text.indexOf(0) >= 0) {
                throw e;
            }
            byte[] bytes = text.replaceAll("/+", "/").getBytes(StandardCharsets.UTF_8);
            return Path.of(URI.create(
                    "file://" + HexFormat.of().withPrefix("%").formatHex(bytes).replace("%2f", "/")));
        }
    }

    /** Converts a path to text. Does not block. */
    public static String of(Path path) {
        String text = path.toString();
        if (text.indexOf(UNDECODABLE) < 0) {
            return text;
        }
        return Path.of(NOWHERE)
                .resolve(path.subpath(0, path.getNameCount()))
                .toUri()
                .getPath()
                .substring(NOWHERE.length());
    }

    /**
     * Converts a path to text for logging. Control characters are replaced, so that a file name cannot forge a log
     * line.
     */
    public static String printable(Path path) {
        return of(path).replaceAll("\\p{Cc}", "?");
    }
}
