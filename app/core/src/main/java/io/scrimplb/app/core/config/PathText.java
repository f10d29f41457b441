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

    /** {@link Path#toUri} looks the file up. Below this prefix, the lookup fails at once and cannot wait for a disk. */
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

    /** The inverse of {@link #parse}. Does not block. */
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

    /** Like {@link #of}, but replaces control characters, so that a file name cannot forge a line in the log. */
    public static String printable(Path path) {
        return of(path).replaceAll("\\p{Cc}", "?");
    }
}
