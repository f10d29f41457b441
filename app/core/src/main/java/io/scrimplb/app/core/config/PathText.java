package io.scrimplb.app.core.config;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Converts between absolute paths and text, using UTF-8 for names that the process locale cannot represent. A service
 * often starts without a locale, and Java then accepts only ASCII, except in {@code file:} URIs.
 */
public final class PathText {

    /** The character that Java substitutes for bytes that it cannot decode. */
    private static final char UNDECODABLE = '\uFFFD';

    /**
     * A path prefix under which no file can exist. {@code Path.toUri} accesses the file system, and adding this prefix
     * makes that access fail at once instead of waiting for a disk.
     */
    private static final String NOWHERE = "/dev/null";

    private PathText() {}

    /** @throws InvalidPathException if the text is invalid, or was already damaged when Java decoded it */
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
