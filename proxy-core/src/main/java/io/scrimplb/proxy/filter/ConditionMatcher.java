package io.scrimplb.proxy.filter;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.PathPrefix;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A compiled {@link Condition}. Immutable. */
final class ConditionMatcher {
    /**
     * The file extension of scripts. A script name can appear in the middle of a path: {@code /a.php/b.css} runs {@code
     * a.php}.
     */
    private static final String SCRIPT = ".php";

    private final Condition condition;
    private final List<String> prefixes;
    private final List<String> exactPaths;

    /** Sorted by {@link #compareEnd}, and no element ends in another. This allows a binary search. */
    private final List<String> suffixes;

    private final int shortestSuffix;
    /** Null if the condition matches all clients. */
    private final @Nullable ClientNetworks clients;

    /** Whether a match restricts the client, so that one address of its {@link ClientChain} is enough. */
    private final boolean restricts;

    private final Reading reading;
    private final boolean lenient;

    /** The searches for values of the form {@code *text*}, by header name. */
    private final Map<String, SubstringSearch> substrings;

    /** How strictly a request is compared with the condition. */
    enum Reading {
        /**
         * Matches loosely, because some applications treat different spellings as the same path. For example, a login
         * required for {@code /admin} also applies to {@code /ADMIN}. Used for the {@code when} condition of filters
         * that protect an application.
         */
        BROAD,
        /**
         * Matches a path only as it is spelled, including case and any trailing slash. Used for the {@code when}
         * condition of filters that do not restrict access. With looser matching, a redirect from {@code /a} to {@code
         * /a/} would loop.
         */
        LITERAL,
        /**
         * Matches only if every possible interpretation of the request meets the condition. Used for {@code unless}, so
         * that an ambiguous path cannot bypass a filter.
         */
        NARROW
    }

    /** @throws IllegalArgumentException if a path or a network is not valid */
    ConditionMatcher(Condition condition, Reading reading, boolean restricts) {
        this.condition = condition;
        this.restricts = restricts;
        this.reading = reading;
        this.lenient = reading == Reading.BROAD;
        prefixes = List.copyOf(condition.paths().stream()
                .map(ConditionMatcher::checkedPath)
                .map(RequestPath::bare)
                .toList());
        exactPaths = List.copyOf(condition.exactPaths().stream()
                .map(path -> PathPrefix.endsInWildcard(path)
                        ? checkedPath(path.substring(0, path.length() - 1)) + "*"
                        : checkedPath(path))
                .toList());
        suffixes = searchable(condition.suffixes());
        shortestSuffix = suffixes.stream().mapToInt(String::length).min().orElse(0);
        Map<String, SubstringSearch> searches = new HashMap<>();
        for (Map.Entry<String, List<String>> header : condition.headers().entrySet()) {
            if (SubstringSearch.size(header.getValue()) > 0) {
                searches.put(header.getKey(), new SubstringSearch(header.getValue(), lenient));
            }
        }
        substrings = Map.copyOf(searches);
        clients = condition.clients().isEmpty() ? null : new ClientNetworks(condition.clients());
    }

    private ConditionMatcher(ConditionMatcher model, List<String> prefixes, List<String> exactPaths) {
        this.condition = model.condition;
        this.reading = model.reading;
        this.lenient = model.lenient;
        this.prefixes = prefixes;
        this.exactPaths = exactPaths;
        this.suffixes = model.suffixes;
        this.shortestSuffix = model.shortestSuffix;
        this.clients = model.clients;
        this.restricts = model.restricts;
        this.substrings = model.substrings;
    }

    /**
     * Validates a configured path and converts it for comparison with {@link RequestPath#decoded}. In the result, each
     * character represents one UTF-8 byte.
     *
     * @throws IllegalArgumentException if the path is not a valid prefix
     */
    static String checkedPath(String configured) {
        String fault = PathPrefix.fault(configured);
        if (fault != null) {
            throw new IllegalArgumentException("the path " + configured + " " + fault);
        }
        // Many filters can refer to the same long path, so avoid keeping a copy for each of them.
        String bytes = RequestPath.bytesOf(configured);
        return bytes.equals(configured) ? configured : bytes;
    }

    /**
     * Returns a copy with {@code change} applied to the path prefixes and exact paths.
     *
     * @param change returns the new path, or null to drop the path
     * @return the copy, or null if this condition has no paths. Also null if {@code change} drops all prefixes or all
     *     exact paths
     */
    @Nullable
    ConditionMatcher withPaths(Function<String, @Nullable String> change) {
        List<String> otherPrefixes =
                prefixes.stream().map(change).filter(Objects::nonNull).toList();
        List<String> otherPaths = exactPaths.stream()
                .map(change)
                .filter(Objects::nonNull)
                .map(path -> path.isEmpty() ? "/" : path)
                .toList();
        boolean lostKey = otherPrefixes.isEmpty() != prefixes.isEmpty() || otherPaths.isEmpty() != exactPaths.isEmpty();
        return lostKey || (prefixes.isEmpty() && exactPaths.isEmpty())
                ? null
                : new ConditionMatcher(this, otherPrefixes, otherPaths);
    }

    /**
     * Returns whether the condition matches a connection that is forwarded without being parsed as HTTP.
     *
     * @param host the server name that the client asks for, or empty if there is none
     */
    boolean fitsConnection(InetAddress client, String host) {
        return !condition.needsHttp() && fitsHost(host) && (clients == null || clients.contains(client));
    }

    /**
     * Tests a request against this condition, ignoring the {@code paths} and {@code exact-paths} settings.
     *
     * @param trusted whether to trust the request's forwarding headers
     * @return the name of the first setting that does not match, or null if all match
     */
    @Nullable
    String mismatch(RequestHead head, ClientChain client, boolean trusted, RequestPath path) {
        String mismatch = mismatch(head, client, trusted);
        return mismatch != null || fitsSuffix(path) ? mismatch : "suffixes";
    }

    /** Returns the name of the first setting that does not match, ignoring all settings that concern the path. */
    @Nullable
    String mismatch(RequestHead head, ClientChain client, boolean trusted) {
        if (!condition.domains().isEmpty() && !fitsHost(head.host())) {
            return "domains";
        }
        if (!condition.methods().isEmpty() && !fitsMethod(head.text(0, head.methodEnd))) {
            return "methods";
        }
        if (clients != null && !(restricts ? clients.containsAny(client) : clients.containsAll(client))) {
            return "clients";
        }
        for (Map.Entry<String, List<String>> header : condition.headers().entrySet()) {
            if (!fitsHeader(head, trusted, header.getKey(), header.getValue())) {
                return "headers";
            }
        }
        return null;
    }

    /**
     * Checks a path against the condition's {@code paths} and {@code exact-paths} settings.
     *
     * @param path one {@linkplain RequestPath#anyReading interpretation} of the request's path
     * @return the name of the first setting that does not match, or null if both match
     */
    @Nullable
    String mismatch(String path) {
        if (!fitsPrefix(path)) {
            return "paths";
        }
        return fitsExactly(path) ? null : "exact-paths";
    }

    boolean fitsPath(String path) {
        return mismatch(path) == null;
    }

    /** Returns whether the path matches in some of its readings, but not in all. */
    boolean dependsOnReading(RequestPath path) {
        boolean fits = fitsPath(path.decoded());
        return path.anyReading(reach(path), other -> fitsPath(other) != fits)
                || (!suffixes.isEmpty() && fitsSuffix(path) != fitsSuffix(path.normalised()));
    }

    /**
     * Returns whether the condition matches an {@linkplain RequestPath#aliases alias} of the path. For example, {@code
     * /index.php/admin} has the alias {@code /admin}. Aliases are considered only in {@link Reading#BROAD} mode.
     */
    boolean fitsAlias(RequestPath path, int reach) {
        if (!lenient || (prefixes.isEmpty() && exactPaths.isEmpty())) {
            return false;
        }
        for (RequestPath.Alias alias : path.aliases(reach)) {
            if (fitsPath(alias.path())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns how many leading bytes of {@code path} must be examined to match it against this condition. See {@link
     * RequestPath#reach}.
     */
    int reach(RequestPath path) {
        return Math.max(path.reach(prefixes), path.reach(exactPaths));
    }

    /** Returns the configured condition. All {@linkplain #withPaths copies} return the same instance. */
    Condition condition() {
        return condition;
    }

    boolean readsPath() {
        return condition.readsPath();
    }

    /** Returns whether the condition is restricted to methods other than GET. */
    boolean excludesGet() {
        return !condition.methods().isEmpty() && !condition.methods().contains("GET");
    }

    /**
     * Returns whether a path ends in one of the configured suffixes.
     *
     * <p>Applications disagree on whether a path like {@code a.css;v=1} ends in {@code .css}. To be safe, we give the
     * answer that makes the filter run: true for {@code when}, false for {@code unless}.
     */
    boolean fitsSuffix(RequestPath path) {
        if (suffixes.isEmpty()) {
            return true;
        }
        if (reading == Reading.NARROW) {
            return allResourcesHaveSuffix(path);
        }
        boolean colonEndsName = lenient && path.mayHaveStream();
        if (anyNameHasSuffix(path.fullyDecoded(), colonEndsName)) {
            return true;
        }
        // Repeated percent-decoding can hide a suffix, so check the other interpretations too. For example, "a%25db"
        // ends in "db" when decoded once, but not when decoded twice.
        return path.text().indexOf('%') >= 0
                && condition.suffixes().stream().anyMatch(suffix -> HexFormat.isHexDigit(suffix.charAt(0)))
                && path.anyReading(path.text().length(), other -> anyNameHasSuffix(other, colonEndsName));
    }

    private boolean allResourcesHaveSuffix(RequestPath path) {
        String decoded = path.fullyDecoded();
        if (path.mayHaveStream()) {
            return false;
        }
        return path.mayLoseSegments() || mayEndEarlier(decoded)
                ? !path.anyReading(path.text().length(), other -> !resourceHasSuffix(other))
                : hasSuffixAt(decoded, decoded.length())
                        && hasSuffixAt(path.text(), path.text().length());
    }

    /**
     * Returns whether a server might ignore the end of {@code path} when it looks up the file. For example, {@code
     * /a.php/b.css} looks like a style sheet but may run {@code /a.php}. Some servers also stop reading at a semicolon.
     *
     * @param path a fully decoded path
     */
    private static boolean mayEndEarlier(String path) {
        byte[] bytes = path.getBytes(ISO_8859_1);
        for (int i = 0; i < bytes.length; i++) {
            byte b = bytes[i];
            if ((b != '/' && RequestPath.endsName(b))
                    || (b == '.'
                            && i + SCRIPT.length() <= bytes.length
                            && Ascii.equals(bytes, i, i + SCRIPT.length(), SCRIPT))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the requested file's name has one of the configured suffixes. For {@code /a.php/b.css}, the file
     * is {@code a.php}, because PHP servers run that script.
     */
    private boolean resourceHasSuffix(String path) {
        int script = path.toLowerCase(Locale.ROOT).indexOf(SCRIPT + "/");
        return hasSuffixAt(path, script < 0 ? path.length() : script + SCRIPT.length());
    }

    private boolean anyNameHasSuffix(String path, boolean colonEndsName) {
        int start = 0;
        // The end of the current file name, excluding trailing blanks. Lenient matching also excludes trailing dots,
        // because some applications treat "a.php." as "a.php".
        int end = 0;
        byte[] bytes = path.getBytes(ISO_8859_1);
        for (int i = 0; i <= bytes.length; i++) {
            int c = i < bytes.length ? bytes[i] : '/';
            if (RequestPath.endsName(c) || (colonEndsName && c == ':')) {
                if (end - start >= shortestSuffix && hasSuffixAt(path, end)) {
                    return true;
                }
                start = i + 1;
            } else if (!RequestPath.isPadding(c) || (c == '.' && !lenient)) {
                end = i + 1;
            }
        }
        return false;
    }

    private boolean hasSuffixAt(String path, int end) {
        int low = 0;
        int high = suffixes.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = compareEnd(path, end, suffixes.get(middle));
            if (order == 0) {
                return true;
            } else if (order < 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return false;
    }

    /** Compares backward from {@code end}, and returns 0 if the text has the suffix at that position. */
    private int compareEnd(String text, int end, String suffix) {
        for (int i = 1; i <= suffix.length(); i++) {
            int order = i > end ? -1 : folded(text.charAt(end - i)) - folded(suffix.charAt(suffix.length() - i));
            if (order != 0) {
                return order;
            }
        }
        return 0;
    }

    private char folded(char c) {
        return lenient ? Character.toLowerCase(c) : c;
    }

    /** Sorts the suffixes, and omits those that a shorter one covers, as {@code .gz} covers {@code .tar.gz}. */
    private List<String> searchable(List<String> configured) {
        List<String> sorted = new ArrayList<>();
        for (String text : configured) {
            String suffix = RequestPath.bytesOf(text);
            int at = 0;
            while (at < sorted.size() && compareEnd(suffix, suffix.length(), sorted.get(at)) > 0) {
                at++;
            }
            if (at == sorted.size() || compareEnd(suffix, suffix.length(), sorted.get(at)) != 0) {
                while (at < sorted.size()
                        && compareEnd(sorted.get(at), sorted.get(at).length(), suffix) == 0) {
                    sorted.remove(at);
                }
                sorted.add(at, suffix);
            }
        }
        return List.copyOf(sorted);
    }

    private boolean fitsPrefix(String path) {
        for (String prefix : prefixes) {
            if (RequestPath.isWithin(path, prefix, lenient)) {
                return true;
            }
        }
        return prefixes.isEmpty();
    }

    private boolean fitsExactly(String path) {
        for (String exact : exactPaths) {
            boolean fits = exact.endsWith("*")
                    ? path.regionMatches(lenient, 0, exact, 0, exact.length() - 1)
                    : isSame(path, exact) || (lenient && leadsTo(path, exact));
            if (fits) {
                return true;
            }
        }
        return exactPaths.isEmpty();
    }

    /**
     * Returns whether an application might serve the resource {@code exact} for a request to {@code path}. For example,
     * many frameworks treat {@code /a/} like {@code /a}, and PHP servers handle {@code /a.php/b} by running {@code
     * /a.php}.
     */
    private static boolean leadsTo(String path, String exact) {
        return RequestPath.bare(path).equalsIgnoreCase(RequestPath.bare(exact))
                || (exact.endsWith(SCRIPT) && RequestPath.isWithin(path, exact, true));
    }

    /** Returns whether the condition matches every request for a host. */
    boolean fitsAllRequests(String host) {
        return !condition.needsHttp() && condition.clients().isEmpty() && fitsHost(host);
    }

    boolean fitsHost(String host) {
        for (String domain : condition.domains()) {
            int rest = domain.length() - 1;
            if (domain.startsWith("*")
                    ? host.regionMatches(true, host.length() - rest, domain, 1, rest)
                    : host.equalsIgnoreCase(domain)) {
                return true;
            }
        }
        return condition.domains().isEmpty();
    }

    private boolean fitsMethod(String method) {
        for (String wanted : condition.methods()) {
            if (isSame(method, wanted) || (wanted.equals("GET") && isSame(method, "HEAD"))) {
                return true;
            }
        }
        return false;
    }

    private boolean isSame(String text, String other) {
        return lenient ? text.equalsIgnoreCase(other) : text.equals(other);
    }

    private boolean fitsHeader(RequestHead head, boolean trusted, String name, List<String> values) {
        if (!trusted && HeaderField.isForwarding(HeaderEdit.kind(name))) {
            return false;
        }
        String lowerCase = name.toLowerCase(Locale.ROOT);
        HeaderLines lines = head.lines;
        for (int i = 0; i < lines.count; i++) {
            boolean named = lenient
                    ? HeaderField.isSpellingOf(head.bytes, lines.nameStart[i], lines.nameEnd[i], lowerCase)
                    : Ascii.equals(head.bytes, lines.nameStart[i], lines.nameEnd[i], lowerCase);
            if (named && !lines.isSuperseded(i) && fitsValue(head.value(i), values, substrings.get(name))) {
                return true;
            }
        }
        return false;
    }

    private boolean fitsValue(String sent, List<String> values, @Nullable SubstringSearch search) {
        for (String value : values) {
            if (!SubstringSearch.isPattern(value) && fitsAnchored(sent, value)) {
                return true;
            }
        }
        return search != null && search.isFoundIn(sent);
    }

    /**
     * Compares a header with an exact value, a prefix or a suffix. The case-sensitive comparison takes constant time,
     * because the value of an {@code unless} condition may be a secret.
     */
    private boolean fitsAnchored(String sent, String value) {
        boolean suffix = value.startsWith("*");
        boolean wildcard = suffix || value.endsWith("*");
        int length = wildcard ? value.length() - 1 : value.length();
        if (wildcard ? sent.length() < length : sent.length() != length) {
            return false;
        }
        int sentStart = suffix ? sent.length() - length : 0;
        int valueStart = suffix ? 1 : 0;
        if (lenient) {
            return sent.regionMatches(true, sentStart, value, valueStart, length);
        }
        int difference = 0;
        for (int i = 0; i < length; i++) {
            difference |= sent.charAt(sentStart + i) ^ value.charAt(valueStart + i);
        }
        return difference == 0;
    }
}
