package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The form of a path that is used for routing: percent-encoded bytes are decoded, dot segments removed (RFC 3986, 5.2.4),
 * repeated slashes merged. The request itself is forwarded with the original path. One per event loop; not thread-safe.
 */
public final class NormalisedPath {
    /** Bytes that need a closer look. A slash needs it only before another slash or a dot. */
    private static final boolean[] SPECIAL = special("/%;\\");

    private byte[] decoded = new byte[256];

    private byte[] bytes = decoded;
    private int offset;
    private int length;
    private boolean plain;

    /**
     * Normalises a path without its query.
     *
     * @return null if the path is valid, else the fault
     */
    public @Nullable String set(byte[] path, int pathOffset, int pathLength) {
        plain = isPlain(path, pathOffset, pathLength);
        if (plain) {
            bytes = path;
            offset = pathOffset;
            length = pathLength;
            return null;
        }
        if (decoded.length < pathLength + 1) {
            decoded = new byte[pathLength * 2];
        }
        int size = decode(path, pathOffset, pathLength);
        if (size < 0) {
            return "percent-encoding in the path is invalid or contains a NUL";
        }
        bytes = decoded;
        offset = 0;
        length = removeDots(decoded, size);
        return length < 0 ? "the path leaves its root" : null;
    }

    /** The path of a request as routes see it; {@code /} if it has none or an invalid one. */
    public static String of(RequestHead head) {
        NormalisedPath path = new NormalisedPath();
        return head.pathEnd == head.pathStart
                        || head.bytes[head.pathStart] == '*'
                        || path.set(head.bytes, head.pathStart, head.pathEnd - head.pathStart) != null
                ? "/"
                : new String(path.bytes(), path.offset(), path.length(), StandardCharsets.UTF_8);
    }

    /** Whether every program understands the path in the same way. If not, {@code AmbiguousPaths} checks it. */
    public boolean isPlain() {
        return plain;
    }

    public byte[] bytes() {
        return bytes;
    }

    public int offset() {
        return offset;
    }

    public int length() {
        return length;
    }

    /** Whether the path is this directory or below it. */
    public boolean isWithin(byte[] directory) {
        return length >= directory.length
                && Arrays.equals(bytes, offset, offset + directory.length, directory, 0, directory.length)
                && (length == directory.length || bytes[offset + directory.length] == '/');
    }

    private static boolean isPlain(byte[] path, int offset, int length) {
        int end = offset + length;
        for (int i = offset; i < end; i++) {
            if (SPECIAL[path[i] & 0xff]
                    && (path[i] != '/' || (i + 1 < end && (path[i + 1] == '/' || path[i + 1] == '.')))) {
                return false;
            }
        }
        return true;
    }

    private static boolean[] special(String bytes) {
        boolean[] special = new boolean[256];
        bytes.chars().forEach(b -> special[b] = true);
        return special;
    }

    private int decode(byte[] path, int offset, int length) {
        int size = 0;
        int end = offset + length;
        for (int i = offset; i < end; i++) {
            byte b = path[i];
            if (b == '%') {
                if (i + 2 >= end) {
                    return -1;
                }
                int high = Character.digit(path[i + 1], 16);
                int low = Character.digit(path[i + 2], 16);
                if (high < 0 || low < 0 || (high | low) == 0) {
                    return -1;
                }
                b = (byte) (high << 4 | low);
                i += 2;
            }
            decoded[size++] = b;
        }
        return size;
    }

    /** Works in place, because it never writes more than it has read. */
    private static int removeDots(byte[] path, int size) {
        int out = 0;
        int in = 0;
        boolean directory = false;
        while (in < size) {
            while (in < size && path[in] == '/') {
                in++;
            }
            int start = in;
            while (in < size && path[in] != '/') {
                in++;
            }
            int segment = in - start;
            directory = segment == 0;
            if (segment == 1 && path[start] == '.') {
                directory = true;
            } else if (segment == 2 && path[start] == '.' && path[start + 1] == '.') {
                directory = true;
                if (out == 0) {
                    return -1;
                }
                do {
                    out--;
                } while (path[out] != '/');
            } else if (segment > 0) {
                path[out++] = '/';
                System.arraycopy(path, start, path, out, segment);
                out += segment;
            }
        }
        if (directory || out == 0) {
            path[out++] = '/';
        }
        return out;
    }
}
