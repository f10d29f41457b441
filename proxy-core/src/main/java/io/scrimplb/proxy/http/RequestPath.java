package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The path of a request, without its query. Routes, filters and the file server all interpret paths through this class.
 *
 * <p>Applications disagree about what a path means. Tomcat reads {@code ..;} as the parent directory, Node reads a
 * backslash as a slash, and some frameworks decode twice. An attacker could craft a path that looks public to the proxy
 * but leads to a protected page. To prevent that, this class provides three views of a path:
 *
 * <ul>
 * <li>The {@linkplain #normalised normalised} path is forwarded to the application if the route or a filter
 * would otherwise depend on how the path is read. Normalising does not decode reserved characters, so some ambiguity remains.
 * <li>A <em>reading</em> is one possible interpretation of the path. For example, {@code /b} is a reading of {@code
 * /a/..;/b}. {@linkplain #anyReading All readings} must select the same route and filters. Otherwise the request is
 * refused as {@link #AMBIGUOUS}.
 * <li>An {@linkplain #aliases alias} is another name for the same resource. For example, {@code /admin} is an alias of
 * {@code /index.php/admin}. Aliases matter only to filters that protect a path.
 * </ul>
 *
 * <p>Analysing a long path is expensive, and most rules compare only a prefix. Callers therefore specify how many
 * leading bytes they need. This number is called the {@linkplain #reach reach}.
 *
 * <p>Strings hold one byte per character unless a method says otherwise. An instance belongs to one request and is not
 * thread-safe.
 */
public final class RequestPath {
    /** The path {@code /}. It is also used for the request target {@code *} and for a target without a path. */
    public static final RequestPath ROOT = new RequestPath("/");

    /**
     * The error reply for a path that would select different routes or filters depending on how an application
     * interprets it.
     */
    public static final LocalReply AMBIGUOUS = LocalReply.ambiguousPath(
            "the path is ambiguous; remove semicolons, backslashes and unnecessary percent-encoding from it");

    /**
     * Maximum number of possible interpretations ("readings") of a path. A path with more is rejected as ambiguous.
     * Legitimate paths stay well below this: even a file name that contains every punctuation mark has only about 30
     * interpretations.
     */
    private static final int MAX_READINGS = 64;

    /**
     * The maximum total {@link #cost} of finding all interpretations of one path. A more expensive path is rejected as
     * ambiguous, so that a crafted path cannot tie up an event loop.
     */
    private static final int MAX_WORK = 32 * 1024;

    /**
     * Servers may interpret a path like {@code /a%2Fb} in several ways. When estimating the CPU cost of checking them
     * all, we assume at least three scans per interpretation.
     */
    private static final int PASSES_PER_READING = 3;

    /**
     * We analyse at most 2 KiB of a path for tricks such as encoded slashes. If routing or filtering requires analysing
     * more, the path is rejected as ambiguous.
     */
    private static final int MAX_READING_BYTES = MAX_WORK / 16;

    /**
     * The entry script of PHP frameworks. They serve the same page for {@code /index.php/admin} as for {@code /admin}.
     */
    private static final String FRONT_CONTROLLER = "/index.php/";

    // Lookup tables, indexed by byte value, for the loops that scan a whole path.
    private static final boolean[] SEPARATORS = new boolean[256];
    private static final int[] HEX_DIGITS = new int[256];

    static {
        for (int b = 0; b < 256; b++) {
            SEPARATORS[b] = "/\\;?#".indexOf(b) >= 0;
            HEX_DIGITS[b] = Character.digit(b, 16);
        }
    }

    /**
     * Maximum length of the prefix that {@link #beginning} returns. The prefix is only an optimization for skipping
     * routes and filters that cannot match, so a shorter prefix is still correct.
     */
    private static final int MAX_BEGINNING_BYTES = 256;

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /**
     * A transformation that some applications apply to a path, such as percent-decoding.
     *
     * @param triggers the step is skipped unless the path contains one of these characters. Here, "/" stands for "//"
     *     and "." stands for "/."
     * @param edit transforms a path in place and returns the new length
     */
    private record Step(String triggers, ToIntFunction<byte[]> edit) {
        private static final String BLANKS =
                IntStream.rangeClosed(0, ' ').mapToObj(Character::toString).collect(Collectors.joining());

        /** The transformations that apply only to a path that begins with two slashes. */
        static final List<Step> FOR_HOST = List.of(
                // A URL parser reads //a/b as the host a and the path /b.
                new Step("/", RequestPath::removeHost),
                // Windows treats //server/share as the root of a network share, and appends a slash.
                new Step("/", RequestPath::completeShare));

        /**
         * Transformations that an application might apply to any path. To find all interpretations of a path, we try
         * every sequence of steps from this list and from {@link #FOR_HOST}.
         */
        static final List<Step> GENERAL = List.of(
                new Step("%", path -> decode(path, b -> true)),
                // Jetty and Spring leave encoded slashes alone.
                new Step("%", path -> decode(path, b -> b != '/')),
                new Step("/", RequestPath::mergeSlashes),
                new Step(".", path -> removeDotSegments(path, false)),
                // Servlet containers remove path parameters such as ";v=1". Some routers ignore everything after the
                // first semicolon.
                new Step(";", RequestPath::removeParameters),
                new Step(";", path -> indexOf(path, ';', 0)),
                // Windows and parsers that follow the URL Standard treat a backslash as a slash.
                new Step("\\", RequestPath::replaceBackslashes),
                // An application may cut the path off at "?" or "#" (URL parsers) or at a NUL (C strings).
                new Step("?#\0", RequestPath::removeQuery),
                // Windows and older versions of Spring ignore white space around a segment.
                new Step(BLANKS, RequestPath::trimSegments),
                // Old decoders accept overlong UTF-8, such as %c0%af for a slash.
                new Step("\u00c0\u00c1\u00e0\u00f0", RequestPath::shortenUtf8));
    }

    private final String text;

    // The following fields are computed lazily, without locking. Threads can race only on the shared ROOT instance, and
    // they all compute the same immutable values.
    private @Nullable RequestPath normalised;
    private @Nullable String decoded;
    private @Nullable String fullyDecoded;
    private @Nullable String beginning;
    private @Nullable Boolean mayLoseSegments;
    private @Nullable Boolean mayHaveStream;
    private @Nullable List<String> readings;
    private @Nullable List<Alias> aliases;

    /**
     * How many leading bytes of the path have been analysed. The cached {@link #readings} and {@link #aliases} cover
     * only these bytes, and are recomputed if a caller needs more.
     */
    private int knownReach;

    /**
     * Remembers a failed analysis, to avoid repeating it. For example, 100 means that the first 100 bytes of the path
     * were already too complex to analyse.
     */
    private int failedReach = Integer.MAX_VALUE;

    /**
     * Another path that some applications treat as the same resource. For example, {@code /blog/admin} is an alias of
     * {@code /blog/index.php/admin}.
     *
     * @param directory the leading directories that both paths share, with a trailing slash; {@code /blog/} in the
     *     example
     */
    public record Alias(String path, String directory) {}

    private RequestPath(String text) {
        this.text = text;
    }

    /**
     * @param text a percent-encoded path that begins with a slash. If it comes from a client, check it with
     *     {@link #fault} first
     */
    public static RequestPath of(String text) {
        return new RequestPath(text);
    }

    /**
     * Returns whether the path in {@code bytes} is <em>plain</em>, meaning that all applications interpret it in the
     * same way. A plain path contains none of the following: {@code "%"}, {@code ";"}, a backslash, {@code "//"} or
     * {@code "/."}. Does not allocate.
     */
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

    /**
     * Returns whether the path in {@code bytes} may have {@linkplain #aliases aliases}. Looks for a trailing dot in a
     * segment ({@code /admin.}), an NTFS stream ({@code /a::$DATA}), or {@code /index.php/}. Does not allocate.
     */
    public static boolean mayHaveAliases(byte[] bytes, int from, int to) {
        int size = FRONT_CONTROLLER.length();
        for (int end = from + 1; end <= to; end++) {
            if (end < to && isStreamType(bytes, end)) {
                return true;
            }
            if (end < to && bytes[end] != '/') {
                continue;
            }
            int start = end + 1 - size;
            if (bytes[end - 1] == '.'
                    || (end < to && start >= from && Ascii.equals(bytes, start, end + 1, FRONT_CONTROLLER))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Checks that the path in {@code bytes} has valid percent-encoding, contains no encoded NUL, and does not climb
     * above the root with {@code ..} segments. Allocates nothing.
     *
     * @return a message for the client, or null if the path is valid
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
                return "the path points above the root directory";
            }
            length = 0;
            dots = 0;
        }
        return null;
    }

    /** Returns the path in its percent-encoded form, as it appears in a request. */
    public String text() {
        return text;
    }

    /**
     * The path with unreserved characters decoded, repeated slashes merged and dot segments removed (RFC 3986, 6.2.2). Everything else
     * stays as it is, including {@code %2F}, {@code %25} and the {@code ://} of an embedded URL. The result is never longer than this path.
     */
    public RequestPath normalised() {
        RequestPath known = normalised;
        if (known == null) {
            // A path contains no NUL, so one can stand in for the slash that must not be merged.
            String masked = decode(text, RequestPath::isUnreserved).replace("://", ":\0/");
            String normal = resolve(masked).replace(":\0/", "://");
            known = normal.equals(text) ? this : new RequestPath(normal);
            normalised = known;
        }
        return known;
    }

    /**
     * Returns the path as most applications interpret it: decoded once, and then with repeated slashes and dot segments
     * removed.
     */
    public String decoded() {
        String known = decoded;
        if (known == null) {
            known = resolve(decode(text));
            decoded = known;
        }
        return known;
    }

    /** Returns {@link #decoded} as ordinary text, by interpreting its bytes as UTF-8. */
    public String decodedText() {
        return new String(decoded().getBytes(ISO_8859_1), UTF_8);
    }

    /**
     * Decodes all percent escapes and overlong UTF-8 sequences, including nested ones. For example, {@code %252F}
     * becomes {@code /}. Does not remove any segments. The result exposes everything that an application could decode
     * from the path.
     */
    public String fullyDecoded() {
        String known = fullyDecoded;
        if (known == null) {
            known = text.indexOf('%') < 0 ? text : edit(text, RequestPath::decodeFully);
            fullyDecoded = known;
        }
        return known;
    }

    /**
     * Returns the unambiguous start of this path, which may be empty. Every interpretation and every alias of the path
     * begins with the result. For example, {@code /docs/a%2Fb} yields {@code /docs/a}.
     */
    public String beginning() {
        String known = beginning;
        if (known == null) {
            int end = 0;
            int limit = mayLoseSegments() ? 0 : Math.min(text.length(), MAX_BEGINNING_BYTES);
            for (int i = 0; i < limit && isCertain(i); i++) {
                // Leave a trailing dot or slash out of the prefix, because some applications remove it. For example,
                // Windows reads "/a." as "/a".
                end = text.charAt(i) == '.' || text.charAt(i) == '/' ? end : i + 1;
            }
            known = text.substring(0, end);
            beginning = known;
        }
        return known;
    }

    /**
     * Returns whether all applications interpret the character at {@code index} in the same way. A percent sign or a
     * repeated slash, for example, might be decoded or removed. The caller must already have checked all earlier
     * characters.
     */
    private boolean isCertain(int index) {
        char c = text.charAt(index);
        if (c != '/') {
            return c != '%' && c != ';' && c != '\\' && (c != ':' || !mayHaveStream());
        }
        return (index == 0 || (text.charAt(index - 1) != '/' && text.charAt(index - 1) != '.'))
                && !fullyDecoded().regionMatches(true, index, FRONT_CONTROLLER, 0, FRONT_CONTROLLER.length() - 1);
    }

    /**
     * Returns how many leading bytes of this path matter for routing or filtering. This is the length of the longest
     * configured path that could match, or 0 if none can. For example, if only {@code /docs/} could match, six bytes
     * matter.
     *
     * @param configured the paths of routes or filters
     */
    public int reach(List<String> configured) {
        int reach = 0;
        for (int i = 0; i < configured.size(); i++) {
            String path = configured.get(i);
            if (path.regionMatches(true, 0, beginning(), 0, beginning().length())) {
                reach = Math.max(reach, path.length());
            }
        }
        return reach;
    }

    /**
     * Tests every way in which an application might interpret this path. For example, {@code /a/..;/b} is also tested
     * as {@code /b}.
     *
     * @param reach how many leading bytes the test needs; the rest may be cut off. With 0, only {@link #decoded} is
     *     tested. See {@link #reach}
     * @param test returns true if a path must be refused
     * @return true if any interpretation is refused, or if there are too many to check
     */
    public boolean anyReading(int reach, Predicate<String> test) {
        if (reach == 0) {
            return test.test(decoded());
        }
        List<String> all = readings(reach);
        for (int i = 0; i < all.size(); i++) {
            if (test.test(all.get(i))) {
                return true;
            }
        }
        return all.isEmpty();
    }

    /**
     * Returns other paths that may lead to the same resource. For example, PHP frameworks treat {@code
     * /index.php/admin} as {@code /admin}, so the access filters of {@code /admin} must apply to both. Aliases do not
     * affect routing.
     *
     * @param reach how many leading bytes of the path the caller needs; see {@link #anyReading}
     */
    public List<Alias> aliases(int reach) {
        List<String> all = reach == 0 ? List.of() : readings(reach);
        if (all.isEmpty()) {
            return List.of();
        }
        List<Alias> known = aliases;
        if (known == null) {
            List<Alias> found = new ArrayList<>(0);
            for (String reading : all) {
                if (!mayHaveAliases(reading.getBytes(ISO_8859_1), 0, reading.length())) {
                    continue;
                }
                String onWindows = edit(edit(reading, RequestPath::removeStreams), RequestPath::removePadding);
                addAlias(reading, onWindows, found);
                addAlias(reading, edit(onWindows, RequestPath::removeFrontController), found);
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

    /**
     * Returns whether an application might drop whole segments of this path. For example, {@code /a/../b} may become
     * {@code /b}. The path {@code //a/b} may also become {@code /b}, if the application parses "a" as a host name.
     */
    public boolean mayLoseSegments() {
        Boolean known = mayLoseSegments;
        if (known == null) {
            known = mayLoseSegments(fullyDecoded().getBytes(ISO_8859_1));
            mayLoseSegments = known;
        }
        return known;
    }

    private static boolean mayLoseSegments(byte[] fullyDecoded) {
        boolean hasName = false;
        boolean firstIsEmpty = false;
        int dots = 0;
        for (int i = 1, segment = 0; i <= fullyDecoded.length; i++) {
            int c = i < fullyDecoded.length ? fullyDecoded[i] : 0;
            if (!endsName(c)) {
                dots += c == '.' ? 1 : 0;
                hasName = hasName || !isPadding(c) || dots > 2;
                continue;
            }
            boolean isSlash = c == '/' || c == '\\';
            firstIsEmpty |= segment == 0 && !hasName;
            if ((!hasName && dots > 0) || (firstIsEmpty && isSlash)) {
                return true;
            }
            if (isSlash) {
                segment++;
                hasName = false;
                dots = 0;
            }
        }
        return false;
    }

    /**
     * Returns whether the decoded path might use the NTFS stream syntax, as in {@code a.txt::$DATA}. Windows treats
     * that as another name for {@code a.txt}.
     */
    public boolean mayHaveStream() {
        Boolean known = mayHaveStream;
        if (known == null) {
            known = fullyDecoded().contains(":$");
            mayHaveStream = known;
        }
        return known;
    }

    private boolean isPlain() {
        return isPlain(text.getBytes(ISO_8859_1), 0, text.length());
    }

    /**
     * Returns all possible interpretations of this path. Returns an empty list if the search exceeds {@link
     * #MAX_READINGS} or {@link #MAX_WORK}.
     *
     * @param wanted how many leading bytes of each result must be correct
     */
    private List<String> readings(int wanted) {
        List<String> known = readings;
        if (known != null && wanted <= knownReach) {
            return known;
        }
        // Round the length up to a power of two, so that the cached result also serves callers that need slightly more
        // bytes.
        int reach = Math.min(Integer.highestOneBit(wanted | 8) * 2, text.length());
        if (reach >= failedReach) {
            return List.of();
        }
        boolean plain = text.equals(fullyDecoded()) && isPlain();
        List<String> found = plain ? List.of(text) : findReadings(reach);
        if (found.isEmpty()) {
            failedReach = reach;
        } else {
            readings = found;
            aliases = null;
            knownReach = plain || reach == text.length() ? Integer.MAX_VALUE : reach;
        }
        return found;
    }

    private List<String> findReadings(int reach) {
        String first = shorten(text, reach);
        if (first.length() > MAX_READING_BYTES) {
            return List.of();
        }
        // Decode harmless escapes like %20 up front. Escapes like %2F can change the path's structure, so the loop
        // tries them both ways.
        List<String> found = new ArrayList<>();
        found.add(decode(first, b -> !isUnreserved(b) && b != '%' && !isSeparator(b)));
        int work = 0;
        for (int i = 0; i < found.size(); i++) {
            String reading = found.get(i);
            byte[] bytes = reading.getBytes(ISO_8859_1);
            List<Step> steps = stepsFor(bytes);
            work += (PASSES_PER_READING + steps.size()) * cost(bytes);
            if (found.size() > MAX_READINGS || work > MAX_WORK) {
                return List.of();
            }
            for (Step step : steps) {
                String next = edit(reading, step.edit);
                next = found.contains(next) ? next : shorten(next, reach);
                if (!found.contains(next)) {
                    found.add(next);
                }
            }
        }
        return List.copyOf(found);
    }

    /**
     * Shortens a long path to speed up analysis. We drop only bytes that cannot affect the first {@code reach} bytes of
     * the decoded path. For example, {@code /long/../admin} stays whole, because resolving it moves {@code /admin} to
     * the front.
     */
    private String shorten(String reading, int reach) {
        // Keep extra bytes in case the application strips "/index.php" from the path. One further byte lets us tell
        // "/admin/" from "/admins".
        int enough = reach + FRONT_CONTROLLER.length();
        if (reading.length() <= enough || mayLoseSegments()) {
            return reading;
        }
        boolean mayHaveStream = mayHaveStream();
        byte[] path = reading.getBytes(ISO_8859_1);
        byte[] plain = new byte[path.length];
        int plainLength = 0;
        int length = 0;
        int word = 0;
        int lasting = 0;
        boolean removable = false;
        for (int i = 0; i < path.length && lasting < enough; i++) {
            if (length > MAX_READING_BYTES) {
                return reading;
            }
            if (word >= enough && isOrdinary(path[i])) {
                continue;
            }
            int before = plainLength;
            plainLength = appendDecoded(plain, plainLength, path[i]);
            byte last = plain[plainLength - 1];
            boolean ordinary = isOrdinary(last) && plain[Math.max(0, plainLength - 2)] != '%';
            // Some applications strip path parameters (";v=1") and NTFS stream names (":name"). Do not count those
            // bytes toward the required length, or we might cut the path too early.
            removable = last == ';' || (mayHaveStream && last == ':') || (removable && path[i] != '/');
            lasting += ordinary && !removable ? 1 : 0;
            word = ordinary && plainLength > before ? word + 1 : 0;
            path[length++] = path[i];
        }
        return new String(path, 0, length, ISO_8859_1);
    }

    /**
     * Returns whether {@code b} is a byte, such as a letter or digit, that no application treats specially in a path.
     * This does not check whether the byte is part of a percent escape.
     */
    private static boolean isOrdinary(byte b) {
        // Overlong UTF-8 can disguise ASCII characters; for example, some servers decode 0xc0 0xaf as "/". The mask
        // catches the bytes needed for this (0x80, 0x81, 0xc0, 0xc1, 0xe0 and 0xf0), plus a few harmless ones.
        return b < 0 ? (b & 0x0e) != 0 : !isPadding(b) && !isSeparator(b) && b != '%' && b != ':' && b != '$';
    }

    /**
     * Estimates the work of scanning {@code path} once. A slash or percent sign costs four units, and any other byte
     * costs one.
     */
    private static int cost(byte[] path) {
        int cost = 0;
        for (byte b : path) {
            cost += b == '/' || b == '%' ? 4 : 1;
        }
        return cost;
    }

    private static List<Step> stepsFor(byte[] path) {
        boolean[] present = new boolean[256];
        byte previous = 0;
        for (byte b : path) {
            if (previous == '/' || (b != '/' && b != '.')) {
                present[b & 0xff] = true;
            }
            previous = b;
        }
        List<Step> steps = new ArrayList<>(path.length > 1 && path[1] == '/' ? Step.FOR_HOST : List.of());
        for (Step step : Step.GENERAL) {
            for (int i = 0; i < step.triggers.length(); i++) {
                if (present[step.triggers.charAt(i)]) {
                    steps.add(step);
                    break;
                }
            }
        }
        return steps;
    }

    // ---- Paths as strings

    /** Encodes text as UTF-8, and returns a string with one character per byte, as the other methods expect. */
    public static String bytesOf(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** Returns whether some applications treat this byte as the end of a segment or of the whole path. */
    private static boolean isSeparator(int c) {
        return SEPARATORS[c & 0xff];
    }

    /** Returns whether some applications treat this byte as the end of a file name. */
    public static boolean endsName(int c) {
        return c == 0 || isSeparator(c);
    }

    /** Returns whether {@code c} is a dot or a blank, which Windows ignores at the end of a file name. */
    public static boolean isPadding(int c) {
        return c == '.' || isBlank(c);
    }

    /** Returns a prefix without its trailing slash. For {@code /}, the result is empty. */
    public static String bare(String prefix) {
        return prefix.endsWith("/") ? prefix.substring(0, prefix.length() - 1) : prefix;
    }

    /**
     * Returns whether {@code path} equals {@code directory} or lies below it. The directory must have {@linkplain #bare
     * no trailing slash}.
     */
    public static boolean isWithin(String path, String directory, boolean ignoreCase) {
        return path.regionMatches(ignoreCase, 0, directory, 0, directory.length())
                && (path.length() == directory.length() || path.charAt(directory.length()) == '/');
    }

    /**
     * Percent-encodes everything except slashes and unreserved characters (RFC 3986, 2.3). The result is also safe to
     * embed in HTML.
     */
    public static String encode(String bytes) {
        return encode(bytes, "/");
    }

    /** Percent-encodes everything except unreserved characters and the characters in {@code kept}. */
    public static String encode(String bytes, String kept) {
        int plain = 0;
        while (plain < bytes.length() && bytes.charAt(plain) < 0x80 && isUnreserved((byte) bytes.charAt(plain))) {
            plain++;
        }
        if (plain == bytes.length()) {
            return bytes;
        }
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

    /**
     * Percent-encodes the bytes above 127, which a client may send unencoded in a query. Use this before treating a
     * request target as text, because each of those bytes would otherwise be read as a Latin-1 character.
     */
    public static String encodeNonAscii(String bytes) {
        StringBuilder text = null;
        for (int i = 0; i < bytes.length(); i++) {
            char c = bytes.charAt(i);
            if (c > 0x7f) {
                if (text == null) {
                    text = new StringBuilder().append(bytes, 0, i);
                }
                text.append('%').append(HEX.toHexDigits((byte) c));
            } else if (text != null) {
                text.append(c);
            }
        }
        return text == null ? bytes : text.toString();
    }

    /**
     * Removes one level of percent-encoding. A percent sign that is not followed by two hexadecimal digits is left
     * unchanged.
     */
    public static String decode(String text) {
        return decode(text, b -> true);
    }

    private static String decode(String text, IntPredicate wanted) {
        return text.indexOf('%') < 0 ? text : edit(text, path -> decode(path, wanted));
    }

    private static String resolve(String path) {
        byte[] bytes = path.getBytes(ISO_8859_1);
        for (int i = 1; i < bytes.length; i++) {
            if (bytes[i - 1] == '/' && (bytes[i] == '/' || bytes[i] == '.')) {
                return new String(bytes, 0, removeDotSegments(bytes, true), ISO_8859_1);
            }
        }
        return path;
    }

    // ---- Path transformations
    // A path can have thousands of segments, so each transformation edits the bytes in place and returns the new
    // length.

    private static String edit(String path, ToIntFunction<byte[]> step) {
        byte[] bytes = path.getBytes(ISO_8859_1);
        return new String(bytes, 0, step.applyAsInt(bytes), ISO_8859_1);
    }

    private static int decode(byte[] path, IntPredicate wanted) {
        int length = 0;
        for (int i = 0; i < path.length; i++) {
            int b = path[i] == '%' && i + 2 < path.length ? escaped(path[i + 1], path[i + 2]) : -1;
            if (b >= 0 && wanted.test(b)) {
                path[length++] = (byte) b;
                i += 2;
            } else {
                path[length++] = path[i];
            }
        }
        return length;
    }

    private static int decodeFully(byte[] path) {
        int length = 0;
        for (byte b : path) {
            // Take the slow path only for a byte that could complete an overlong UTF-8 sequence or a percent escape.
            if (b < 0 || (length > 1 && path[length - 2] == '%')) {
                length = appendDecoded(path, length, b);
            } else {
                path[length++] = b;
            }
        }
        return length;
    }

    /**
     * Appends a byte to a path and returns the new length. Decodes any percent escape or overlong UTF-8 sequence that
     * the byte completes. For example, appending {@code F} to {@code /a%2} gives {@code /a/}. Nested encodings are
     * decoded too.
     */
    private static int appendDecoded(byte[] path, int length, byte b) {
        int last = length;
        path[last] = b;
        while (true) {
            int value = last >= 2 && path[last - 2] == '%' ? escaped(path[last - 1], path[last]) : -1;
            int start = value >= 0 ? last - 2 : overlongStart(path, last);
            if (start < 0) {
                return last + 1;
            }
            path[start] = value >= 0 ? (byte) value : overlongValue(path, last);
            last = start;
        }
    }

    private static int mergeSlashes(byte[] path) {
        int length = 0;
        for (byte b : path) {
            if (b != '/' || length == 0 || path[length - 1] != '/') {
                path[length++] = b;
            }
        }
        return length;
    }

    /**
     * Resolves {@code .} and {@code ..} segments (RFC 3986, 5.2.4), never going above the root. For example, {@code
     * /a//../b} becomes {@code /b} if {@code mergesSlashes} is set, and {@code /a/b} otherwise.
     */
    private static int removeDotSegments(byte[] path, boolean mergesSlashes) {
        int length = 0;
        boolean endsWithDots = false;
        for (int slash = 0, end; slash < path.length; slash = end) {
            end = indexOf(path, '/', slash + 1);
            if (mergesSlashes && end == slash + 1 && end < path.length) {
                continue;
            }
            endsWithDots = isDotSegment(path, slash + 1, end);
            if (!endsWithDots) {
                length = keep(path, slash, end, length);
            } else if (end - slash == "/..".length() && length > 0) {
                do {
                    length--;
                } while (length > 0 && path[length] != '/');
            }
        }
        if (endsWithDots) {
            path[length++] = '/';
        }
        return length;
    }

    private static int removeParameters(byte[] path) {
        int length = 0;
        boolean inParameter = false;
        for (byte b : path) {
            inParameter = b == ';' || (inParameter && b != '/');
            if (!inParameter) {
                path[length++] = b;
            }
        }
        return length;
    }

    private static int replaceBackslashes(byte[] path) {
        for (int i = 0; i < path.length; i++) {
            if (path[i] == '\\') {
                path[i] = '/';
            }
        }
        return path.length;
    }

    /** Removes the part that a URL parser would take for a host name, so that {@code //a/b} becomes {@code /b}. */
    private static int removeHost(byte[] path) {
        int slashes = 0;
        while (slashes < path.length && path[slashes] == '/') {
            slashes++;
        }
        return Math.max(1, keep(path, indexOf(path, '/', slashes), path.length, 0));
    }

    /**
     * Turns {@code //server/share} into {@code /server/share/}, because Windows appends a slash to the root of a
     * network share. That slash can change the outcome of a rule that matches the end of the path.
     */
    private static int completeShare(byte[] path) {
        int share = indexOf(path, '/', 2);
        while (share < path.length && path[share] == '/') {
            share++;
        }
        if (share < path.length && indexOf(path, '/', share) == path.length) {
            path[keep(path, 1, path.length, 0)] = '/';
        }
        return path.length;
    }

    private static int removeQuery(byte[] path) {
        int end = 0;
        while (end < path.length && path[end] != '?' && path[end] != '#' && path[end] != 0) {
            end++;
        }
        return end;
    }

    /** Removes blanks and control characters from both ends of each segment. */
    private static int trimSegments(byte[] path) {
        int length = 0;
        for (int slash = 0, end; slash < path.length; slash = end) {
            end = indexOf(path, '/', slash + 1);
            int from = slash + 1;
            int to = end;
            while (from < to && isBlank(path[from])) {
                from++;
            }
            while (from < to && isBlank(path[to - 1])) {
                to--;
            }
            path[length++] = '/';
            length = keep(path, from, to, length);
        }
        return length;
    }

    private static int shortenUtf8(byte[] path) {
        int length = 0;
        for (byte b : path) {
            path[length] = b;
            int start = overlongStart(path, length);
            if (start >= 0) {
                path[start] = overlongValue(path, length);
                length = start;
            }
            length++;
        }
        return length;
    }

    /**
     * Looks for an overlong UTF-8 sequence that ends at {@code last} and encodes an ASCII character. Returns the index
     * of its first byte, or -1 if there is no such sequence.
     */
    private static int overlongStart(byte[] path, int last) {
        if ((path[last] & 0xc0) != 0x80 || last < 2) {
            return -1;
        }
        if ((path[last - 1] & 0xfe) != 0x80) {
            return (path[last - 1] & 0xfe) == 0xc0 ? last - 1 : -1;
        }
        if (path[last - 2] == (byte) 0xe0) {
            return last - 2;
        }
        return path[last - 2] == (byte) 0x80 && last > 2 && path[last - 3] == (byte) 0xf0 ? last - 3 : -1;
    }

    /**
     * Decodes the overlong UTF-8 sequence that ends at index {@code last}. It encodes an ASCII character, so only its
     * last two bytes matter.
     */
    private static byte overlongValue(byte[] path, int last) {
        return (byte) ((path[last - 1] & 1) << 6 | (path[last] & 0x3f));
    }

    /**
     * Removes NTFS stream suffixes from each segment, so that {@code /a.txt::$DATA} becomes {@code /a.txt}. A segment
     * that becomes empty is dropped.
     */
    private static int removeStreams(byte[] path) {
        int length = 0;
        for (int slash = 0, end; slash < path.length; slash = end) {
            end = indexOf(path, '/', slash + 1);
            int type = slash + 1;
            while (type < end && !isStreamType(path, type)) {
                type++;
            }
            int to = type < end ? indexOf(path, ':', slash) : end;
            if (to == end || to > slash + 1) {
                length = keep(path, slash, to, length);
            }
        }
        return Math.max(1, length);
    }

    /**
     * Returns whether an NTFS stream type such as {@code $DATA} begins at the given index. The index must be positive.
     */
    private static boolean isStreamType(byte[] path, int at) {
        return path[at] == '$' && path[at - 1] == ':';
    }

    /**
     * Removes trailing dots and blanks from each segment, as Windows does. A segment that becomes empty is dropped. The
     * segments {@code .} and {@code ..} are left unchanged.
     */
    private static int removePadding(byte[] path) {
        int length = 0;
        for (int slash = 0, end; slash < path.length; slash = end) {
            end = indexOf(path, '/', slash + 1);
            int to = end;
            while (isPadding(path[to - 1]) && to > slash + 1) {
                to--;
            }
            if (to == end || isDotSegment(path, slash + 1, end)) {
                length = keep(path, slash, end, length);
            } else if (to > slash + 1) {
                length = keep(path, slash, to, length);
            }
        }
        return Math.max(1, length);
    }

    private static int removeFrontController(byte[] path) {
        int size = FRONT_CONTROLLER.length();
        for (int at = 0; at + size <= path.length; at++) {
            if (path[at] == '/' && path[at + size - 1] == '/' && Ascii.equals(path, at, at + size, FRONT_CONTROLLER)) {
                return keep(path, at + size, path.length, at + 1);
            }
        }
        return path.length;
    }

    /**
     * Copies the bytes in {@code [from, to)} to the end of the output. The output occupies the start of the same array.
     *
     * @param length the current length of the output
     * @return the new length of the output
     */
    private static int keep(byte[] path, int from, int to, int length) {
        if (from != length) {
            for (int i = from; i < to; i++) {
                path[length + i - from] = path[i];
            }
        }
        return length + to - from;
    }

    /** Returns the index of the next occurrence of a character, or the length of the path if there is none. */
    private static int indexOf(byte[] path, char wanted, int from) {
        int at = from;
        while (at < path.length && path[at] != wanted) {
            at++;
        }
        return at;
    }

    private static boolean isDotSegment(byte[] path, int from, int to) {
        return to > from && to - from <= 2 && path[from] == '.' && path[to - 1] == '.';
    }

    /**
     * Returns the byte value of the hexadecimal digits {@code high} and {@code low}, or a negative number if either is
     * not a valid digit.
     */
    private static int escaped(int high, int low) {
        return HEX_DIGITS[high & 0xff] << 4 | HEX_DIGITS[low & 0xff];
    }

    private static boolean isUnreserved(int b) {
        // Ascii.isHost() happens to accept exactly the unreserved characters of RFC 3986: letters, digits and "-._~".
        return Ascii.isHost((byte) b);
    }

    private static boolean isBlank(int c) {
        return c >= 0 && c <= ' ';
    }
}
