package io.scrimplb.proxy.cache.policy;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.IdentityHeaders;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request as the cache sees it: after all filters, with the headers that the application would get.
 *
 * <p>The key has two parts. The {@link #url} is what an unsafe request invalidates (4.4). The {@link #selector} holds
 * everything else that may change the response although the application does not name it in {@code Vary}.
 *
 * <p>An instance reads the head and the edits that it was made from, so it must be {@linkplain #detach detached} before
 * they are reused.
 */
public final class CacheRequest {
    /** Differs for each request, and is validated by the filter that sets it. */
    private static final String TRACE_PARENT = "traceparent";

    /**
     * What the proxy knows about a request beyond its head.
     *
     * @param target tells apart requests for the same URL that go to different places, such as two versions
     * @param client the address that a trusted proxy has reported, or null if the sender is not trusted
     * @param hasLogin whether a filter, a parent load balancer or the connection has authenticated a user
     * @param lifetime the lifetime of a successful response that states none
     * @param addedVary the value of {@code Vary} that filters add to the response; may be empty
     */
    public record Context(
            String target,
            @Nullable String client,
            boolean hasLogin,
            IdentityHeaders identity,
            Duration lifetime,
            String addedVary) {}

    private final Context context;
    private final String url;
    private final String plainSelector;
    private final String selector;
    private final boolean isGet;
    private final boolean isUnmatchable;
    private final boolean hasUnknownHeaders;

    private RequestHead head;
    private HeaderEdits edits;

    private int headBytes;
    private boolean hasCredentials;
    private boolean hasCookies;
    private boolean hasConditions;

    /** @param edits the changes that filters have made to the headers */
    public CacheRequest(RequestHead head, HeaderEdits edits, Context context) {
        this.head = head;
        this.edits = edits;
        this.context = context;
        this.url = urlOf(head);
        this.isGet = head.methodIs("GET");
        StringBuilder keyed = new StringBuilder(context.target);
        StringBuilder unknown = new StringBuilder(0);
        this.hasCredentials = context.hasLogin;
        for (int line = 0; line < head.lines.count; line++) {
            hasCredentials |= head.lines.kind[line] == HeaderField.AUTHORIZATION;
            if (reachesApplication(line)) {
                readLine(line, keyed, unknown);
            }
        }
        for (int i = 0; i < edits.count(); i++) {
            readEdit(edits.get(i), keyed);
        }
        // A filter may state what the application has left out.
        List<String> names = context.addedVary.isEmpty() ? List.of() : VaryHeader.names(context.addedVary);
        this.isUnmatchable = !names.isEmpty() && VaryHeader.isUnmatchable(names);
        this.hasUnknownHeaders = !unknown.isEmpty();
        this.plainSelector = keyed.append(variant(names)).toString();
        this.selector = hasUnknownHeaders ? keyed.append('\n').append(unknown).toString() : plainSelector;
    }

    /** Returns the {@link #url} of a request. The application sees the host as the client has spelt it, and may repeat it in links. */
    public static String urlOf(RequestHead head) {
        return head.text(head.authorityStart, head.authorityEnd) + head.text(head.pathStart, head.targetEnd);
    }

    /** Returns whether the method may change the resource (RFC 9110, 9.2.1). */
    public static boolean isUnsafe(RequestHead head) {
        return !(head.methodIs("GET") || head.methodIs("HEAD") || head.methodIs("OPTIONS") || head.methodIs("TRACE"));
    }

    /** Returns whether a request is a GET or HEAD and nothing more. The body of a GET is no part of the key, but may be read. */
    public static boolean isPlainRead(RequestHead head) {
        return (head.methodIs("GET") || head.methodIs("HEAD")) && !head.hasBody() && !head.upgrade;
    }

    private boolean reachesApplication(int line) {
        HeaderLines lines = head.lines;
        return (lines.kind[line] == HeaderField.CDN_LOOP
                        || HeaderField.isForwarded(lines.kind[line], context.client != null))
                && !edits.drops(head.bytes, lines.nameStart[line], lines.nameEnd[line]);
    }

    private void readLine(int line, StringBuilder keyed, StringBuilder unknown) {
        HeaderLines lines = head.lines;
        int start = lines.nameStart[line];
        int end = lines.nameEnd[line];
        HeaderRole role = switch (lines.kind[line]) {
            case HeaderField.USER_AGENT -> HeaderRole.ORDINARY;
            case HeaderField.ACCEPT -> HeaderRole.ofAccept(head.bytes, lines.valueStart[line], lines.valueEnd[line]);
            // A trusted proxy may pass on a forwarding header that its own client has made up.
            case HeaderField.CLIENT_ADDRESS ->
                head.value(line).equals(context.client) ? HeaderRole.ORDINARY : HeaderRole.KEYED;
            case HeaderField.OTHER -> HeaderRole.of(head.bytes, start, end, context.client != null);
            default -> HeaderRole.KEYED;
        };
        if (role == HeaderRole.KEYED || role == HeaderRole.UNKNOWN) {
            hasCredentials |= context.identity.namesUser(head.bytes, start, end);
        }
        switch (role) {
            case KEYED -> keyed.append(keyLine(line));
            case UNKNOWN -> unknown.append(keyLine(line));
            case CONDITION -> hasConditions = true;
            case COOKIE -> hasCookies = true;
            case ORDINARY -> {}
        }
    }

    private String keyLine(int line) {
        return "\n"
                + head.text(head.lines.nameStart[line], head.lines.nameEnd[line])
                        .toLowerCase(Locale.ROOT) + ":" + head.value(line);
    }

    /** A filter may give a header to only some clients, so every header that it sets is a part of the key. */
    private void readEdit(HeaderEdit edit, StringBuilder keyed) {
        String name = edit.name();
        if (edit.line().length == 0 || name.equals(TRACE_PARENT) || name.equalsIgnoreCase(ClientChain.HEADER)) {
            return;
        }
        HeaderRole role = HeaderRole.of(edit.line(), 0, edit.nameLength(), true);
        hasCredentials |= HeaderEdit.kind(name) == HeaderField.AUTHORIZATION;
        hasCookies |= role == HeaderRole.COOKIE;
        if (role == HeaderRole.CONDITION) {
            hasConditions = true;
        } else {
            keyed.append('\n').append(name).append(':').append(edit.value());
        }
    }

    /** Makes this object independent of the head and the edits that it was made from. */
    public void detach() {
        head = head.copy();
        HeaderEdits copy = HeaderEdits.ofRequest();
        copy.addAll(edits);
        edits = copy;
        headBytes = head.bytes.length + head.lines.indexBytes();
    }

    /** Returns the heap used by the parts whose size the client controls. A fetch repeats the key and the variant. */
    public long bytes() {
        return 2L * (headBytes + selector.length()) + url.length() + plainSelector.length();
    }

    /** Returns whether the request has a range or a condition, so that an {@link Answer} may apply. */
    public boolean hasConditions() {
        return hasConditions;
    }

    public RequestHead head() {
        return head;
    }

    /** Returns the host, path and query. */
    public String url() {
        return url;
    }

    /** Returns the rest of the key under which this request stores a response. */
    public String selector() {
        return selector;
    }

    /** Returns the selector that this request would have without its unknown headers. */
    String plainSelector() {
        return plainSelector;
    }

    Duration defaultLifetime() {
        return context.lifetime;
    }

    /** Returns why the request neither gets nor stores a response, or null if it may use the cache. */
    public @Nullable CacheOutcome refusal() {
        if (!isPlainRead(head)) {
            return CacheOutcome.METHOD;
        }
        // Section 3.5 would allow a public response, but frameworks send "public" too readily.
        if (hasCredentials) {
            return CacheOutcome.CREDENTIALS;
        }
        if (head.acceptsOnlyEvents()) {
            return CacheOutcome.STREAM;
        }
        if (isUnmatchable) {
            return CacheOutcome.VARY;
        }
        // Only the application can evaluate these preconditions (4.3.2).
        if (condition("if-match") != null || condition("if-unmodified-since") != null) {
            return CacheOutcome.PARTIAL;
        }
        // The other directives of a request are advisory (5.2.1). To obey them would let every reload reach the
        // application.
        return Objects.requireNonNullElse(header("cache-control"), "").contains("no-store")
                ? CacheOutcome.PRIVATE
                : null;
    }

    /** Returns whether the response to this request can be complete, so that it may be stored (3.3). */
    public boolean fetchesAll() {
        return isGet && condition("range") == null;
    }

    boolean isGet() {
        return isGet;
    }

    /** Returns whether the request may come from a user whom the application knows. */
    public boolean isPersonal() {
        return hasCookies || hasUnknownHeaders;
    }

    /** Returns why a {@linkplain #isPersonal personal} request cannot use a response that is not marked as shared. */
    public CacheOutcome personalReason() {
        return hasCookies ? CacheOutcome.COOKIES : CacheOutcome.UNKNOWN_HEADER;
    }

    /** Like {@link #header}, but quick for the many requests without any condition. */
    @Nullable
    String condition(String name) {
        return hasConditions ? header(name) : null;
    }

    /** Returns the values of a header, joined with commas, or null if it is absent. The name must be in lower case. */
    @Nullable
    String header(String name) {
        String all = null;
        HeaderLines lines = head.lines;
        for (int line = 0; line < lines.count; line++) {
            if (Ascii.equals(head.bytes, lines.nameStart[line], lines.nameEnd[line], name)
                    && reachesApplication(line)) {
                all = all == null ? head.value(line) : all + ", " + head.value(line);
            }
        }
        for (int i = 0; i < edits.count(); i++) {
            HeaderEdit edit = edits.get(i);
            if (edit.line().length > 0 && edit.name().equals(name)) {
                all = all == null ? edit.value() : all + ", " + edit.value();
            }
        }
        return all;
    }

    /** Returns this request's values for the headers that a response varies with (4.1). */
    public String variant(List<String> names) {
        if (names.isEmpty()) {
            return "";
        }
        StringBuilder values = new StringBuilder();
        for (String name : names) {
            String value = header(name);
            values.append('\n');
            if (value != null) {
                values.append(':').append(value.replace(", ", ","));
            }
        }
        return values.toString();
    }
}
