package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Rewrites the path and host according to a {@link RewriteSpec}. */
final class RewriteFilter implements PathMatchingFilter {
    private static final String PREFIX_HEADER = "X-Forwarded-Prefix";

    /** The reserved characters that may appear in a path without percent-encoding (RFC 3986, 3.3). */
    private static final String UNENCODED = "/!$&'()*+,=:@";

    /** The prefixes to replace, without trailing slashes and sorted with the longest first. */
    private final List<String> prefixes;

    private final boolean whole;

    /** The new path or prefix, percent-encoded. It is empty if the path is not rewritten. */
    private final String path;

    /** The {@link #path}, decoded and without a trailing slash. */
    private final String newPrefix;

    private final String host;

    RewriteFilter(RewriteSpec spec) {
        prefixes = spec.prefixes().stream()
                .map(ConditionMatcher::checkedPath)
                .map(RequestPath::bare)
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList();
        whole = spec.whole();
        path = spec.path().isEmpty() ? "" : encoded(ConditionMatcher.checkedPath(spec.path()));
        newPrefix = RequestPath.bare(RequestPath.decode(path));
        host = spec.host();
        if (!host.chars().allMatch(c -> c < 0x80 && (Ascii.isHost((byte) c) || ":[]".indexOf(c) >= 0))) {
            throw new IllegalArgumentException("not a host: " + host);
        }
    }

    private static String encoded(String bytes) {
        return RequestPath.encode(bytes, UNENCODED);
    }

    @Override
    public String name() {
        return "rewrite";
    }

    @Override
    public boolean readsPath() {
        return !path.isEmpty();
    }

    @Override
    public boolean needsNormalPath(RequestPath asked) {
        if (path.isEmpty() || whole) {
            return false;
        }
        String prefix = prefixOf(asked.decoded());
        // Under another prefix, dot segments and leading slashes in the rest of the path would change their meaning.
        return hasOtherPrefix(asked, prefix)
                || (prefix != null
                        && RequestPath.of(after(asked.text(), prefix)).mayLoseSegments());
    }

    private boolean hasOtherPrefix(RequestPath asked, @Nullable String prefix) {
        return asked.anyReading(asked.reach(prefixes), reading -> !Objects.equals(prefixOf(reading), prefix));
    }

    /**
     * Replaces the prefix of a decoded path. Returns null if no configured prefix matches. The result can be an empty
     * string, for example when the prefix {@code /app} is stripped from the path {@code /app}.
     */
    @Nullable
    String replacePrefix(String decoded) {
        String prefix = prefixOf(decoded);
        return prefix == null ? null : newPrefix + decoded.substring(prefix.length());
    }

    /**
     * Returns one variant of a path for each configured prefix. For example, if the prefixes are {@code /a} and {@code
     * /b}, the variants of {@code /a/x} are {@code /a/x} and {@code /b/x}. A path that starts with none of the prefixes
     * has no variants.
     */
    Stream<String> underEachPrefix(String decoded) {
        String prefix = prefixOf(decoded);
        return prefix == null
                ? Stream.empty()
                : prefixes.stream().map(other -> other + decoded.substring(prefix.length()));
    }

    /** Returns the new host, or an empty string if the host is not rewritten. */
    String host() {
        return host;
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        RequestHead head = request.head();
        RewrittenTarget target = request.rewrite();
        if (!host.isEmpty() && target.setHostIfAbsent(host)) {
            request.explain(() -> "the application gets Host: " + host);
        }
        if (path.isEmpty() || target.path() != null || head.bytes[head.pathStart] == '*') {
            return null;
        }
        if (whole) {
            target.setPath(RequestPath.of(path), null, null);
        } else {
            LocalReply reply = replacePrefix(request, target);
            if (reply != null || target.path() == null) {
                return reply;
            }
        }
        request.explain(() -> "the application gets "
                + Objects.requireNonNull(target.path()).text() + head.text(head.pathEnd, head.targetEnd));
        return null;
    }

    private @Nullable LocalReply replacePrefix(FilteredRequest request, RewrittenTarget target) {
        RequestHead head = request.head();
        RequestPath asked = head.path();
        String prefix = prefixOf(asked.decoded());
        if (hasOtherPrefix(asked, prefix)) {
            return RequestPath.AMBIGUOUS;
        }
        if (prefix == null) {
            return null;
        }
        String rest = after(asked.text(), prefix);
        if (rest.isEmpty() && path.endsWith("/") && isForPage(head)) {
            // Redirect /app to /app/. Without the slash, a browser would resolve the relative link "x" to /x instead of
            // /app/x.
            return LocalReply.of(308)
                    .withHeader("Location", encoded(prefix) + "/" + head.text(head.pathEnd, head.targetEnd));
        }
        String inside = RequestPath.bare(path);
        RequestPath rewritten = RequestPath.of(rest.isEmpty() ? path : inside + rest);
        // Reject the request if any interpretation of the rewritten path escapes the new prefix. Applications differ in
        // how they decode and resolve paths.
        int reach = rewritten.reach(List.of(newPrefix));
        if (rewritten.anyReading(reach, reading -> !RequestPath.isWithin(reading, newPrefix, false))) {
            return RequestPath.AMBIGUOUS;
        }
        target.setPath(rewritten, inside, encoded(prefix));
        if (!prefix.isEmpty()) {
            request.editRequest(HeaderEdit.set(PREFIX_HEADER, encoded(prefix)));
        }
        return null;
    }

    /** Returns the length in bytes of the longest prefix that this filter removes or adds. */
    int reach() {
        return Math.max(
                newPrefix.length(), prefixes.isEmpty() ? 0 : prefixes.get(0).length());
    }

    /**
     * Returns whether this filter could rewrite the path {@code from} to the path {@code to}. Both paths must be
     * percent-decoded. Case is ignored.
     */
    boolean mayRewrite(String from, String to) {
        return prefixes.stream()
                .anyMatch(prefix -> RequestPath.isWithin(from, prefix, true)
                        && to.equalsIgnoreCase(newPrefix + from.substring(prefix.length())));
    }

    /**
     * Returns whether a request could be a page load in a browser. Only page loads get the trailing-slash redirect,
     * because other clients may not follow it.
     */
    private static boolean isForPage(RequestHead head) {
        return (head.methodIs("GET") || head.methodIs("HEAD")) && !head.upgrade;
    }

    private @Nullable String prefixOf(String decoded) {
        for (String prefix : prefixes) {
            if (RequestPath.isWithin(decoded, prefix, false)) {
                return prefix;
            }
        }
        return null;
    }

    /**
     * Strips a prefix from a path. The result is empty or begins with a slash. The caller must have checked that the
     * prefix matches unambiguously.
     *
     * @param text the percent-encoded path
     * @param prefix the decoded prefix
     */
    private static String after(String text, String prefix) {
        int at = 0;
        for (int i = 0; i < prefix.length(); i++) {
            at += text.charAt(at) == '%' ? 3 : 1;
        }
        return text.substring(at);
    }
}
