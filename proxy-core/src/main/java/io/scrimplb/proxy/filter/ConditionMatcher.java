package io.scrimplb.proxy.filter;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.PathPrefix;
import io.scrimplb.proxy.transport.TrustedNetworks;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A compiled {@link Condition}. Immutable. */
final class ConditionMatcher {
    /** A segment with this end is a script, which gets the rest of the path as an argument. */
    private static final String SCRIPT = ".php";

    private final Condition condition;
    private final List<String> prefixes;
    private final List<String> exactPaths;
    private final List<String> suffixes;
    private final int shortestSuffix;
    private final TrustedNetworks clients;

    private final Reading reading;
    private final boolean lenient;

    /** How closely a request has to fit. */
    enum Reading {
        /** Also in spellings that some applications take for the same. For the {@code when} of a filter that protects. */
        BROAD,
        /** As it is written. A redirect from {@code /a} to {@code /a/} must not fit its own target. */
        LITERAL,
        /** Only if every application sees it so. For {@code unless}. */
        NARROW
    }

    /** @throws IllegalArgumentException if a path or a network is not valid */
    ConditionMatcher(Condition condition, Reading reading) {
        this.condition = condition;
        this.reading = reading;
        this.lenient = reading == Reading.BROAD;
        prefixes = List.copyOf(condition.paths().stream()
                .map(ConditionMatcher::checkedPath)
                .map(RequestPath::bare)
                .toList());
        exactPaths = List.copyOf(condition.exactPaths().stream()
                .map(ConditionMatcher::checkedPath)
                .toList());
        suffixes = List.copyOf(
                condition.suffixes().stream().map(RequestPath::bytesOf).toList());
        shortestSuffix = suffixes.stream().mapToInt(String::length).min().orElse(0);
        clients = condition.clients().isEmpty() ? TrustedNetworks.ALL : TrustedNetworks.parse(condition.clients());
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
    }

    /**
     * A path of the configuration in the form of {@link RequestPath#decoded}.
     *
     * @throws IllegalArgumentException if it is no valid prefix
     */
    static String checkedPath(String configured) {
        String fault = PathPrefix.fault(configured);
        if (fault != null) {
            throw new IllegalArgumentException("the path " + configured + " " + fault);
        }
        return RequestPath.bytesOf(configured);
    }

    /**
     * The same condition for other paths.
     *
     * @param change returns the replacement of a prefix or an exact path, or null to leave it out
     * @return null if the condition names no paths, or if none is left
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
     * Whether it fits a connection whose bytes are not read.
     *
     * @param host the name that the client asks for; empty for none
     */
    boolean fitsConnection(InetAddress client, String host) {
        return !condition.needsHttp() && fitsHost(host) && clients.contains(client);
    }

    /**
     * The first part of the condition, other than the prefixes and exact paths, that a request does not fit.
     *
     * @param trusted whether the request's forwarding headers count
     * @return its key in the configuration; null if all fit
     */
    @Nullable
    String mismatch(RequestHead head, InetAddress client, boolean trusted, RequestPath path) {
        if (!condition.domains().isEmpty() && !fitsHost(head.text(head.hostStart, head.hostEnd))) {
            return "domains";
        }
        if (!condition.methods().isEmpty() && !fitsMethod(head.text(0, head.methodEnd))) {
            return "methods";
        }
        if (!clients.contains(client)) {
            return "clients";
        }
        for (Map.Entry<String, List<String>> header : condition.headers().entrySet()) {
            if (!fitsHeader(head, trusted, header.getKey(), header.getValue())) {
                return "headers";
            }
        }
        return fitsSuffix(path) ? null : "suffixes";
    }

    /** The key of the prefixes or exact paths if one {@linkplain RequestPath#anyReading reading} of a path does not fit them; else null. */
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

    /** Whether an {@linkplain RequestPath#aliases alias} of a path fits the prefixes and exact paths. Only protection covers aliases. */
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

    /** The {@link RequestPath#reach} of its prefixes and exact paths. */
    int reach(RequestPath path) {
        return Math.max(path.reach(prefixes), path.reach(exactPaths));
    }

    boolean readsPath() {
        return condition.readsPath();
    }

    /** Whether it names methods, and GET is not among them. */
    boolean excludesGet() {
        return !condition.methods().isEmpty() && !condition.methods().contains("GET");
    }

    /** If programs disagree about a suffix, the filter applies, so that a name such as {@code a.css;v=1} is not refused. */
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
        // Decoding hides a suffix only if it begins with a digit of an escape, as "db" does in "a%25db".
        return path.text().indexOf('%') >= 0
                && suffixes.stream().anyMatch(suffix -> HexFormat.isHexDigit(suffix.charAt(0)))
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

    /** Whether some program may find the name of the resource before the end of a fully decoded path. */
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

    /** The resource is the first script in the path, or else the last segment. */
    private boolean resourceHasSuffix(String path) {
        int script = path.toLowerCase(Locale.ROOT).indexOf(SCRIPT + "/");
        return hasSuffixAt(path, script < 0 ? path.length() : script + SCRIPT.length());
    }

    private boolean anyNameHasSuffix(String path, boolean colonEndsName) {
        int start = 0;
        // The end of the current name without the blanks, and for protection the dots, that some programs ignore.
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
        for (String suffix : suffixes) {
            if (path.regionMatches(lenient, end - suffix.length(), suffix, 0, suffix.length())) {
                return true;
            }
        }
        return false;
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
            if (isSame(path, exact) || (lenient && leadsTo(path, exact))) {
                return true;
            }
        }
        return exactPaths.isEmpty();
    }

    /** Many frameworks ignore a slash at the end, and a script also gets the paths below it. */
    private static boolean leadsTo(String path, String exact) {
        return RequestPath.bare(path).equalsIgnoreCase(RequestPath.bare(exact))
                || (exact.endsWith(SCRIPT) && RequestPath.isWithin(path, exact, true));
    }

    /** Whether it fits every request for a host. */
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

    private boolean isSame(String one, String other) {
        return lenient ? one.equalsIgnoreCase(other) : one.equals(other);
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
            if (named && fitsValue(head.value(i), values)) {
                return true;
            }
        }
        return false;
    }

    private boolean fitsValue(String sent, List<String> values) {
        for (String value : values) {
            boolean prefix = value.endsWith("*");
            int length = prefix ? value.length() - 1 : value.length();
            if ((prefix ? sent.length() >= length : sent.length() == length) && beginsWith(sent, value, length)) {
                return true;
            }
        }
        return false;
    }

    /** A value in {@code unless} may be a secret, so the time does not tell how much of it is right. */
    private boolean beginsWith(String sent, String value, int length) {
        if (lenient) {
            return sent.regionMatches(true, 0, value, 0, length);
        }
        int difference = 0;
        for (int i = 0; i < length; i++) {
            difference |= sent.charAt(i) ^ value.charAt(i);
        }
        return difference == 0;
    }
}
