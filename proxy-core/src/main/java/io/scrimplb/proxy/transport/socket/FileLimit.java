package io.scrimplb.proxy.transport.socket;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The number of files and sockets that this process may have open. */
public final class FileLimit {
    /** The limit assumed on systems without {@code /proc/self/limits}. It is the JVM's limit on macOS. */
    private static final long USUAL = 10_240;

    public static final long OPEN_FILES = read();

    private FileLimit() {}

    private static long read() {
        try {
            Matcher matcher = Pattern.compile("Max open files\\s+([0-9]+)")
                    .matcher(Files.readString(Path.of("/proc/self/limits")));
            // If the pattern finds no number, the limit is "unlimited".
            return matcher.find() ? Long.parseLong(matcher.group(1)) : Long.MAX_VALUE;
        } catch (IOException | NumberFormatException e) {
            return USUAL;
        }
    }
}
