package io.scrimplb.app.model.application;

import io.scrimplb.io.UntrustedText;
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
     * {@code Path.toUri} accesses the file system, so it can block on a slow disk. We avoid this by temporarily
     * prefixing the path with {@code /dev/null}, where the lookup fails at once.
     */
    private static final String NOWHERE = "/dev/null";

    private PathText() {}

    /**
     * Converts text to a path, falling back to UTF-8 for characters outside the process's locale.
     *
     * @throws InvalidPathException if the path is invalid, or the fallback finds an already garbled character (U+FFFD)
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
        return UntrustedText.printable(of(path));
    }
}
