package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The path of a request, without its query. Routes, filters and the file server all read paths through this class.
 *
 * <p>Wherever a route or a filter depends on the path, the application gets the {@linkplain #normalised normalised} form that was checked.
 * Reserved characters stay encoded in that form, and programs still disagree about them: Tomcat reads {@code ..;} as the parent directory,
 * Node reads a backslash as a slash, and some frameworks decode twice. A decision is therefore safe only if it holds for {@linkplain
 * #anyReading every reading}. Protection reaches further: it ignores case, and also covers the {@linkplain #aliases aliases} of a path.
 *
 * <p>In all strings of this class, one character stands for one byte. Immutable and thread-safe.
 */
public final class RequestPath {
    /** Also stands for the target {@code *} and for a target without a path. */
    public static final RequestPath ROOT = new RequestPath("/");

    /** The reply if the readings of a path would select different routes or filters. */
    public static final LocalReply AMBIGUOUS = LocalReply.ambiguousPath(
            "servers read this path in different ways; remove semicolons, backslashes and unnecessary percent-encoding from it");

    /** Characters that end a segment or the path for some programs. */
    public static final String SEPARATORS = "/\\;?#";

    /** A path with more readings counts as ambiguous. A file name that contains every punctuation mark has about 30. */
    private static final int MAX_READINGS = 64;

    /** A path also counts as ambiguous if its readings other than the first are together longer than this. This bounds the work. */
    private static final int MAX_READING_BYTES = 48 * 1024;

    /** PHP frameworks also serve each of their pages below this script, so that {@code /index.php/admin} is {@code /admin}. */
    private static final String FRONT_CONTROLLER = "/index.php/";

    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final Pattern PARAMETERS = Pattern.compile(";[^/]*");
    private static final Pattern AUTHORITY = Pattern.compile("^//+[^/]*");
    private static final String OVERLONG_STARTS = "\u00c0\u00c1\u00e0\u00f0";
    private static final Pattern OVERLONG =
            Pattern.compile("(?:[\\xc0\\xc1]|(?:\\xe0|\\xf0\\x80)[\\x80\\x81])[\\x80-\\xbf]");

    /** What programs do to a path. A reading is the result of any number of these steps, in any order. */
    private static final List<UnaryOperator<String>> STEPS = List.of(
            path -> decode(path, b -> true),
            // Jetty and Spring leave encoded slashes alone.
            path -> decode(path, b -> b != '/'),
            RequestPath::mergeSlashes,
            RequestPath::removeDotSegments,
            // Servlet containers remove parameters, and some routers stop at the first one.
            path -> path.contains(";") ? PARAMETERS.matcher(path).replaceAll("") : path,
            path -> before(path, ";"),
            // Windows and the URL Standard.
            path -> path.replace('\\', '/'),
            // A URL parser may find a host, a query or a fragment in the path. A C string ends at a NUL.
            path -> path.startsWith("//") ? orRoot(AUTHORITY.matcher(path).replaceFirst("")) : path,
            path -> before(path, "?#\0"),
            // Windows and older versions of Spring.
            RequestPath::trimSegments,
            // Old decoders accept overlong UTF-8, such as %c0%af for a slash.
            RequestPath::shortenUtf8);

    private final String text;

    // Computed on first use. Threads may race to do so, because the results are equal and immutable.
    private @Nullable String decoded;
    private @Nullable List<String> readings;
    private @Nullable List<Alias> aliases;

    /**
     * Another name under which some programs know the resource at a path.
     *
     * @param directory the leading directories that the alias and the path have in common, with a slash at the end
     */
    public record Alias(String path, String directory) {}

    private RequestPath(String text) {
        this.text = text;
    }

    /** @param text percent-encoded, and begins with a slash. Check it with {@link #fault} first if it comes from a client */
    public static RequestPath of(String text) {
        return new RequestPath(text);
    }

    /** Whether every program reads the path in {@code bytes} as it is written. Allocates nothing. */
    public static boolean isPlain(byte[] bytes, int from, int to) {
        for (int i = from; i < to; i++) {
            byte b = bytes[i];
            if (b == '%' || b == ';' || b == '\\') {
                return false;
            }
            if (b == '/' && i + 1 < to && (bytes[i + 1] == '/' || bytes[i + 1] == '.')) {
                return false;
            }
        }
        return true;
    }

    /** False if the {@linkplain #isPlain plain} path in {@code bytes} certainly has no {@link #aliases}. Allocates nothing. */
    public static boolean mayHaveAliases(byte[] bytes, int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] == '.' && (i + 1 == to || bytes[i + 1] == '/')) {
                return true;
            }
        }
        return Ascii.contains(bytes, from, to, FRONT_CONTROLLER);
    }

    /**
     * Checks the path in {@code bytes}. Allocates nothing.
     *
     * @return null if it is valid, else what is wrong with it
     */
    public static @Nullable String fault(byte[] bytes, int from, int to) {
        int depth = 0;
        int length = 0;
        int dots = 0;
        for (int i = from; i <= to; i++) {
            int b = i == to ? '/' : bytes[i];
            if (b == '%') {
                b = i + 2 < to ? escaped(bytes[i + 1], bytes[i + 2]) : -1;
                if (b <= 0) {
                    return "percent-encoding in the path is invalid or contains a NUL";
                }
                i += 2;
            }
            if (b != '/') {
                length++;
                dots += b == '.' ? 1 : 0;
                continue;
            }
            if (length > dots || length > 2) {
                depth++;
            } else if (length == 2 && --depth < 0) {
                return "the path leaves its root";
            }
            length = 0;
            dots = 0;
        }
        return null;
    }

    /** The path as it is written in a request. */
    public String text() {
        return text;
    }

    /**
     * The path with unreserved characters decoded, repeated slashes merged and dot segments removed (RFC 3986, 6.2.2). Everything else
     * stays as it is, including {@code %2F} and {@code %25}. The result is never longer than this path.
     */
    public RequestPath normalised() {
        String normal = removeDotSegments(mergeSlashes(decode(text, RequestPath::isUnreserved)));
        return normal.equals(text) ? this : new RequestPath(normal);
    }

    /** The most common reading: decoded once, and then without repeated slashes and dot segments. */
    public String decoded() {
        String known = decoded;
        if (known == null) {
            known = removeDotSegments(mergeSlashes(decode(text)));
            decoded = known;
        }
        return known;
    }

    /** The same as {@link #decoded}, with its bytes read as UTF-8. */
    public String decodedText() {
        return new String(decoded().getBytes(ISO_8859_1), UTF_8);
    }

    /**
     * Whether some program may read this path in a way that passes a test. Also true if there are too many readings to test, so ask for the
     * case that must be refused.
     */
    public boolean anyReading(Predicate<String> test) {
        List<String> all = readings();
        for (int i = 0; i < all.size(); i++) {
            if (test.test(all.get(i))) {
                return true;
            }
        }
        return all.isEmpty();
    }

    /**
     * The readings without dots at the end of their segments, which Windows ignores, and without the front controller of PHP. An alias is
     * only a reason to apply protection. It selects no route and makes no path ambiguous, because such paths are common.
     */
    public List<Alias> aliases() {
        List<Alias> known = aliases;
        if (known == null) {
            List<Alias> found = new ArrayList<>(0);
            for (String reading : readings()) {
                String unpadded = reading.contains("./") || reading.endsWith(".") ? removePadding(reading) : reading;
                addAlias(reading, unpadded, found);
                addAlias(reading, removeFrontController(unpadded), found);
            }
            known = List.copyOf(found);
            aliases = known;
        }
        return known;
    }

    private static void addAlias(String reading, String alias, List<Alias> to) {
        if (!alias.equals(reading)) {
            int common = Arrays.mismatch(reading.getBytes(ISO_8859_1), alias.getBytes(ISO_8859_1));
            to.add(new Alias(alias, reading.substring(0, reading.lastIndexOf('/', common - 1) + 1)));
        }
    }

    /** Whether some program finds a dot segment in this path, or takes its first segment for a host. */
    public boolean mayLoseSegments() {
        return anyReading(
                path -> path.startsWith("//") || !removeDotSegments(path).equals(path));
    }

    /** Returns an empty list if there are too many. */
    private List<String> readings() {
        List<String> known = readings;
        if (known == null) {
            known = findReadings();
            readings = known;
        }
        return known;
    }

    private List<String> findReadings() {
        if (isPlain(text.getBytes(ISO_8859_1), 0, text.length())) {
            return List.of(text);
        }
        // Configured paths are not encoded, so every reading has the unambiguous escapes decoded.
        List<String> found = new ArrayList<>();
        found.add(decode(text, b -> !isUnreserved(b) && b != '%' && SEPARATORS.indexOf(b) < 0));
        int bytesLeft = MAX_READING_BYTES;
        for (int i = 0; i < found.size(); i++) {
            for (UnaryOperator<String> step : STEPS) {
                String next = step.apply(found.get(i));
                if (!found.contains(next)) {
                    found.add(next);
                    bytesLeft -= next.length();
                }
            }
            if (found.size() > MAX_READINGS || bytesLeft < 0) {
                return List.of();
            }
        }
        return List.copyOf(found);
    }

    // ---- Paths as strings

    /** The bytes of a text in UTF-8. */
    public static String bytesOf(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** Removes a slash at the end, so {@code /} becomes empty. */
    public static String bare(String prefix) {
        return prefix.endsWith("/") ? prefix.substring(0, prefix.length() - 1) : prefix;
    }

    /** Whether a path is a {@link #bare} directory or below it. */
    public static boolean isWithin(String path, String directory, boolean ignoreCase) {
        return path.regionMatches(ignoreCase, 0, directory, 0, directory.length())
                && (path.length() == directory.length() || path.charAt(directory.length()) == '/');
    }

    /** Escapes all but slashes and unreserved characters (RFC 3986, 2.3). The result is also safe in HTML. */
    public static String encode(String bytes) {
        return encode(bytes, "/");
    }

    /** Escapes all but unreserved characters and those in {@code kept}. */
    public static String encode(String bytes, String kept) {
        StringBuilder text = new StringBuilder(bytes.length());
        for (byte b : bytes.getBytes(ISO_8859_1)) {
            if (isUnreserved(b) || kept.indexOf(b) >= 0) {
                text.append((char) b);
            } else {
                text.append('%').append(HEX.toHexDigits(b));
            }
        }
        return text.toString();
    }

    /** Decodes once. A percent sign without two hexadecimal digits stays as it is. */
    public static String decode(String text) {
        return decode(text, b -> true);
    }

    private static String decode(String text, IntPredicate wanted) {
        if (text.indexOf('%') < 0) {
            return text;
        }
        StringBuilder bytes = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            int b = text.charAt(i) == '%' && i + 2 < text.length()
                    ? escaped(text.charAt(i + 1), text.charAt(i + 2))
                    : -1;
            if (b >= 0 && wanted.test(b)) {
                bytes.append((char) b);
                i += 2;
            } else {
                bytes.append(text.charAt(i));
            }
        }
        return bytes.toString();
    }

    /** The byte that two hexadecimal digits stand for, or -1 if they are something else. */
    private static int escaped(int high, int low) {
        return HexFormat.isHexDigit(high) && HexFormat.isHexDigit(low)
                ? HexFormat.fromHexDigit(high) << 4 | HexFormat.fromHexDigit(low)
                : -1;
    }

    private static boolean isUnreserved(int b) {
        return b > 0 && b < 0x80 && (Character.isLetterOrDigit(b) || "-._~".indexOf(b) >= 0);
    }

    private static String mergeSlashes(String path) {
        if (!path.contains("//")) {
            return path;
        }
        StringBuilder merged = new StringBuilder(path.length());
        for (int i = 0; i < path.length(); i++) {
            if (i == 0 || path.charAt(i) != '/' || path.charAt(i - 1) != '/') {
                merged.append(path.charAt(i));
            }
        }
        return merged.toString();
    }

    /** As in RFC 3986, 5.2.4: an empty segment counts, and the parent of the root is the root. */
    private static String removeDotSegments(String path) {
        if (!path.contains("/.")) {
            return path;
        }
        StringBuilder kept = new StringBuilder(path.length());
        boolean endsWithDots = false;
        for (int slash = 0, end; slash < path.length(); slash = end) {
            end = segmentEnd(path, slash + 1);
            boolean isParent = end - slash == 3 && path.startsWith("/..", slash);
            endsWithDots = isParent || (end - slash == 2 && path.startsWith("/.", slash));
            if (!endsWithDots) {
                kept.append(path, slash, end);
            } else if (isParent) {
                kept.setLength(Math.max(0, kept.lastIndexOf("/")));
            }
        }
        return endsWithDots ? kept + "/" : kept.toString();
    }

    /** Removes blanks and control characters from both ends of each segment. */
    private static String trimSegments(String path) {
        StringBuilder trimmed = new StringBuilder(path.length());
        for (int slash = 0, end; slash < path.length(); slash = end) {
            end = segmentEnd(path, slash + 1);
            int from = slash + 1;
            int to = end;
            while (from < to && path.charAt(from) <= ' ') {
                from++;
            }
            while (from < to && path.charAt(to - 1) <= ' ') {
                to--;
            }
            trimmed.append('/').append(path, from, to);
        }
        return trimmed.toString();
    }

    /** Removes dots and blanks from the end of each segment, and leaves out a segment that has nothing else. Dot segments stay. */
    private static String removePadding(String path) {
        StringBuilder kept = new StringBuilder(path.length());
        for (int slash = 0, end; slash < path.length(); slash = end) {
            end = segmentEnd(path, slash + 1);
            int to = paddingStart(path, end);
            if (to > slash + 1) {
                kept.append(path, slash, to);
            } else if (end - slash <= 3 && path.regionMatches(slash, "/..", 0, end - slash)) {
                kept.append(path, slash, end);
            }
        }
        return orRoot(kept.toString());
    }

    /** The index of the dots and blanks that stand directly before {@code end}. Windows ignores them at the end of a name. */
    public static int paddingStart(String path, int end) {
        int start = end;
        while (start > 0 && (path.charAt(start - 1) == '.' || path.charAt(start - 1) <= ' ')) {
            start--;
        }
        return start;
    }

    private static String removeFrontController(String path) {
        int dot = FRONT_CONTROLLER.indexOf('.');
        for (int at = path.indexOf('.'); at >= 0; at = path.indexOf('.', at + 1)) {
            if (path.regionMatches(true, at - dot, FRONT_CONTROLLER, 0, FRONT_CONTROLLER.length())) {
                return path.substring(0, at - dot + 1) + path.substring(at - dot + FRONT_CONTROLLER.length());
            }
        }
        return path;
    }

    /** A client can send thousands of segments, so they are found by their indexes and not made into strings. */
    private static int segmentEnd(String path, int start) {
        int slash = path.indexOf('/', start);
        return slash < 0 ? path.length() : slash;
    }

    /** The last two bytes of an overlong sequence hold the seven bits of an ASCII character. */
    private static String shortenUtf8(String path) {
        if (before(path, OVERLONG_STARTS).length() == path.length()) {
            return path;
        }
        return OVERLONG.matcher(path).replaceAll(match -> {
            int ascii = (path.charAt(match.end() - 2) & 1) << 6 | (path.charAt(match.end() - 1) & 0x3f);
            // The backslash makes the character literal in a replacement.
            return "\\" + (char) ascii;
        });
    }

    /** The part of a path before the first of some characters. */
    private static String before(String path, String ends) {
        int first = path.length();
        for (int i = 0; i < ends.length(); i++) {
            int at = path.indexOf(ends.charAt(i));
            first = at < 0 ? first : Math.min(first, at);
        }
        return path.substring(0, first);
    }

    private static String orRoot(String path) {
        return path.isEmpty() ? "/" : path;
    }
}
