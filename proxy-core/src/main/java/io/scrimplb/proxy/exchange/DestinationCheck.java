package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.ParsedRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stops clients from bypassing access filters by reaching restricted content through another URL. For example, {@code
 * /admin} may require a login while a rewrite maps a public URL to it.
 *
 * <p>The path that is actually served is called the <em>destination</em>. It differs from the requested path after a
 * rewrite, or when an index or fallback file (a <em>substitute</em>) is served. To learn the destination, the proxy may
 * have to ask the file server or child load balancer.
 *
 * <p>This check runs after the route's filters, and adds two more sets of filters:
 *
 * <ul>
 * <li>The filters that the same route would apply to the destination.
 * <li>The access filters of any <em>sibling</em> whose route matches the destination. A sibling is another application
 * that forwards to the same server program. The match ignores case and includes the {@linkplain RequestPath#aliases
 * aliases} of the path.
 * </ul>
 *
 * <p>Each instance handles one request and is confined to its event loop.
 */
final class DestinationCheck {
    /**
     * The status with which an endpoint answers when the proxy asks which path it would serve (see {@link
     * LocalContent#QUESTION}).
     */
    static final int ANSWER_STATUS = 204;

    /**
     * Maximum number of paths accepted when an endpoint is asked what it would serve (see {@link FileQuestion}). Each
     * of up to 16 levels of load balancers may report a rewritten path, and the file server adds the path of the file.
     */
    private static final int MAX_ANSWERED_PATHS = 17;

    private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Maximum number of path segments in a prefix returned by {@link #sitePrefixes}. Each prefix costs several route
     * lookups, so the limit keeps deeply nested paths cheap.
     */
    private static final int MAX_PREFIX_SEGMENTS = 8;

    /**
     * Maximum number of index and fallback file names that are checked against the access filters in advance. If an
     * application has more, the proxy asks the endpoint which file it will serve and checks only the answer (see {@link
     * FileQuestion}). Without the limit, a tenant could make every request expensive by announcing thousands of names.
     */
    private static final int MAX_PREDICTED_SUBSTITUTES = 4;

    /**
     * If a directory path has at most this many bytes, the proxy checks in advance whether filters protect its index
     * files. For a longer path, the proxy asks the endpoint which file it will serve.
     */
    private static final int MAX_PREDICTED_DIRECTORY_BYTES = 512;

    private static final HeaderEdit NO_SUBSTITUTE =
            HeaderEdit.set(LocalContent.FILE_HEADER, LocalContent.NO_SUBSTITUTE);

    private final Route route;
    private final RouteTable routes;
    private final Supplier<Snapshot> latestSnapshot;

    /** The percent-encoded path that is sent to the application. */
    private final String forwarded;

    /** The host set by a rewrite, or null if the client's host is used. */
    private final @Nullable String rewrittenHost;

    /** The filters that the request must pass, without duplicates. */
    private final List<RequestFilter> filters = new ArrayList<>();

    private int passed;

    /**
     * The upstreams of the newest snapshot, used to find endpoints that appeared while the request was waiting. Empty
     * except while the response to a {@link FileQuestion} is being checked.
     */
    private Map<String, Upstream> latest = Map.of();

    private DestinationCheck(
            Route route,
            RouteTable routes,
            Supplier<Snapshot> latestSnapshot,
            ParsedRequest request,
            RequestPath path,
            @Nullable String rewrittenHost) {
        this.rewrittenHost = rewrittenHost;
        this.route = route;
        this.routes = routes;
        this.latestSnapshot = latestSnapshot;
        this.forwarded = path.text();
        add(protectionOf(path, request));
        List<String> substitutes = route.upstream().substitutes();
        if (route.upstream().hasUnknownSubstitutes()) {
            // The proxy cannot predict which path this endpoint will actually serve. If the host has any protected
            // paths, ask the endpoint first, so that access to the actual path can be checked.
            if (hostHasProtection(request.head())) {
                filters.add(new FileQuestion());
            }
        } else if (substitutes.size() > MAX_PREDICTED_SUBSTITUTES
                || substitutes.stream().anyMatch(name -> mayBeProtected(name, path, request))) {
            filters.add(new FileQuestion());
        }
    }

    /**
     * Returns the reply with which a child load balancer hands a request back to its parent. It is used when the child
     * would serve a path for which the parent has not checked access. The parent may then try another child.
     */
    static LocalReply notCheckedByParent() {
        return DeclineReason.UNTOUCHED.mark(LocalReply.NO_ENDPOINT);
    }

    private boolean hostHasProtection(RequestHead head) {
        return routes.anyRoute(
                head,
                other -> other.filters() != null
                        && (isOwn(other)
                                ? other.filters().protectsSomePaths()
                                : other.filters().decidesAccess()));
    }

    /**
     * Creates the check for a request. Returns null, without allocating, if no check is needed because no rewrite,
     * index file or alternative spelling could lead the request to a restricted path.
     */
    static @Nullable DestinationCheck of(
            Route route,
            RouteTable routes,
            Supplier<Snapshot> latestSnapshot,
            ParsedRequest request,
            @Nullable RewrittenTarget target) {
        FilterChain own = route.filters();
        RequestPath rewritten = target == null ? null : target.path();
        boolean mayHaveSubstitutes =
                !route.upstream().substitutes().isEmpty() || route.upstream().hasUnknownSubstitutes();
        RequestHead head = request.head();
        boolean needed = own != null && own.protectsSomePaths() && (mayHaveSubstitutes || own.rewritesPaths());
        boolean mayReachSibling = mayHaveSubstitutes || rewritten != null || request.fromParent()
                ? routes.mayHaveProtectedPart(head)
                : routes.mayResembleProtectedPath(head);
        if (!needed && !mayReachSibling) {
            return null;
        }
        return new DestinationCheck(
                route,
                routes,
                latestSnapshot,
                request,
                rewritten == null ? head.path() : rewritten,
                target == null ? null : target.host());
    }

    /** Returns the next filter that the request must pass, or null if it may be forwarded. */
    @Nullable
    RequestFilter next() {
        return passed < filters.size() ? filters.get(passed++) : null;
    }

    /** Returns this check's heap usage in bytes, counting only the part that grows with the request. */
    int keptBytes() {
        return forwarded.length();
    }

    private void add(List<RequestFilter> protection) {
        protection.stream().filter(filter -> !filters.contains(filter)).forEach(filters::add);
    }

    /**
     * Returns the additional filters that the request must pass before the path {@code destination} may be served.
     * Filters that have already run on the request's route are left out.
     */
    private List<RequestFilter> protectionOf(RequestPath destination, ParsedRequest request) {
        List<RequestFilter> found = new ArrayList<>();
        FilterChain own = upstreamOf(route).filters();
        if (own != null) {
            own.addSkippedProtection(request, destination, found);
        }
        RequestHead head = request.head();
        if (!routes.isDivided(head)) {
            return found;
        }
        List<FilterChain> siblings = siblings(head, destination.decoded());
        int reach = 0;
        for (String prefix : sitePrefixes(head)) {
            reach = Math.max(reach, routes.reach(head, prefix, destination));
        }
        if (destination.anyReading(reach, reading -> !siblings(head, reading).equals(siblings))) {
            found.add(refused -> RequestPath.AMBIGUOUS);
            return found;
        }
        Set<FilterChain> protecting = new LinkedHashSet<>(siblings);
        for (RequestPath.Alias alias : destination.aliases(reach)) {
            List<FilterChain> ofAlias = siblings(head, alias.path());
            // Apply the alias's filters too: a login for /admin must also cover /index.php/admin. Skip filters that
            // cover the whole enclosing directory, such as a site-wide login. The operator may have given
            // /index.php/public its own route precisely to exempt it from those.
            if (!ofAlias.isEmpty()) {
                ofAlias.removeAll(siblings(head, alias.directory()));
                protecting.addAll(ofAlias);
            }
        }
        protecting.forEach(sibling -> sibling.addAccessProtection(request, destination, found));
        return found;
    }

    /**
     * Finds other applications that forward to the same server program and restrict access to {@code path}, and returns
     * their filters.
     *
     * <p>{@code path} is the path after rewriting, but routes match the path before rewriting. For example, {@code
     * /admin} may be routed as {@code /shop/admin}. The lookup is therefore repeated with each {@linkplain
     * #sitePrefixes prefix that may have been removed}.
     */
    private List<FilterChain> siblings(RequestHead head, String path) {
        List<FilterChain> siblings = new ArrayList<>(0);
        for (String prefix : sitePrefixes(head)) {
            String outside = prefix + path;
            Predicate<Route> protects = other -> other.filters() != null
                    && other.filters().decidesAccess()
                    && (prefix.isEmpty() || other.filters().mayRewrite(outside, path))
                    && isSibling(other, routes.match(head, prefix + "/"));
            Route other = routes.match(head, outside, protects);
            if (other != null && protects.test(other)) {
                siblings.add(other.filters());
            }
        }
        return siblings;
    }

    /**
     * Returns the prefixes that a rewrite may have stripped from the requested path. For {@code /shop/cart/item}, these
     * are the empty string, {@code /shop} and {@code /shop/cart}. Prefixes longer than any that this host rewrites are
     * left out.
     */
    private List<String> sitePrefixes(RequestHead head) {
        int longest = routes.rewriteReach(head);
        List<String> prefixes = new ArrayList<>();
        String requested = head.path().decoded();
        for (int slash = 0;
                slash >= 0 && slash <= longest && prefixes.size() <= MAX_PREFIX_SEGMENTS;
                slash = requested.indexOf('/', slash + 1)) {
            prefixes.add(requested.substring(0, slash));
        }
        return prefixes;
    }

    /**
     * Returns whether the route {@code other} belongs to a different application that forwards to the same server
     * program as this request.
     *
     * <p>This is normally decided by comparing endpoints. If either application has none, the program is assumed to be
     * the same if {@code ofSite} belongs to the request's application.
     *
     * @param ofSite the route for the root of the site that contains {@code other}, such as {@code /shop/} for {@code
     *     /shop/admin}
     */
    private boolean isSibling(Route other, @Nullable Route ofSite) {
        if (isOwn(other)) {
            return false;
        }
        Upstream own = upstreamOf(route);
        Upstream ofOther = upstreamOf(other);
        return ofOther.endpoints().isEmpty() || own.endpoints().isEmpty()
                ? isOwn(ofSite)
                : ofOther.sharesProgramWith(own);
    }

    /**
     * Returns the upstream of a route. An upstream without endpoints is looked up again in the newest snapshot, because
     * endpoints may have appeared while the request waited.
     */
    private Upstream upstreamOf(Route of) {
        Upstream upstream = of.upstream();
        return upstream.endpoints().isEmpty() ? latest.getOrDefault(upstream.name(), upstream) : upstream;
    }

    private boolean isOwn(@Nullable Route other) {
        return other != null && other.upstream().name().equals(route.upstream().name());
    }

    /**
     * Returns whether the request might have to pass additional filters if an index or fallback file were served for
     * {@code path}.
     *
     * @param name the name of that file; see {@link LocalContent#substitutes}
     */
    private boolean mayBeProtected(String name, RequestPath path, ParsedRequest request) {
        String file = RequestPath.bytesOf(name);
        if (!name.startsWith("/")) {
            String directory = path.decoded();
            if (!directory.endsWith("/")) {
                return false;
            }
            if (path.text().length() > MAX_PREDICTED_DIRECTORY_BYTES
                    || path.anyReading(directory.length(), reading -> !reading.equals(directory))) {
                // Checking a long or ambiguous path once per index file is expensive, which an attacker could exploit.
                // Assume instead that the file is protected. The proxy then asks the endpoint which file it would
                // serve.
                return true;
            }
            file = directory + file;
        }
        return !filters.containsAll(protectionOf(RequestPath.of(RequestPath.encode(file)), request));
    }

    /**
     * Asks the endpoint which paths it would actually serve for a request, so that access to those paths can be
     * checked. The proxy has to ask because it cannot see a file server's disk or a child load balancer's rewrites. If
     * the application has no endpoint, the query waits for one.
     *
     * <p>The real request then lists the checked paths in a header, and the endpoint may not substitute any other path.
     * This keeps the check valid even if the files change in between or another endpoint gets the request.
     */
    private final class FileQuestion implements RequestFilter {
        @Override
        public String name() {
            return "files";
        }

        @Override
        public @Nullable LocalReply apply(FilteredRequest filtered) {
            ParsedRequest request = ParsedRequest.of(filtered);
            RequestHead head = request.head();
            Upstream upstream = route.upstream();
            // If the application has no endpoint yet, wait until there is one to ask. A bodyless request from a parent
            // load balancer need not wait, because the parent can resend it to another child.
            boolean waits = upstream.endpoints().isEmpty() && (!request.fromParent() || head.hasBody());
            if (request.hasResponder() || (!upstream.mayChangePath() && !waits)) {
                request.editRequest(NO_SUBSTITUTE);
                return null;
            }
            request.ask(
                    new Subrequest(
                            upstream.name(),
                            forwarded,
                            headers(request),
                            true,
                            QUESTION_TIMEOUT.plus(upstream.limits().maxWait()),
                            0),
                    head.text(0, head.methodEnd),
                    answer -> resumed -> allow(answer, ParsedRequest.of(resumed)));
            return null;
        }

        /**
         * Returns the headers for the query that asks the endpoint which path it would serve. They mirror the real
         * request's headers, because a rewrite may depend on them.
         */
        private List<HttpHeader> headers(ParsedRequest request) {
            RequestHead head = request.head();
            List<HttpHeader> sent =
                    head.lines.toList(line -> HeaderField.isForwarded(head.lines.kind[line], request.trusted()));
            List<HttpHeader> headers = new ArrayList<>(request.requestEdits().applyTo(sent, name -> false));
            headers.removeIf(header -> header.is(LocalContent.FILE_HEADER));
            headers.add(new HttpHeader(LocalContent.FILE_HEADER, LocalContent.QUESTION));
            if (head.upgrade) {
                headers.add(new HttpHeader("Connection", "Upgrade"));
                headers.add(new HttpHeader("Upgrade", head.value(head.upgradeLine)));
            }
            String host = rewrittenHost == null ? head.text(head.authorityStart, head.authorityEnd) : rewrittenHost;
            headers.add(new HttpHeader("Host", host.isEmpty() ? "localhost" : host));
            return headers;
        }

        private @Nullable LocalReply allow(LocalReply answer, ParsedRequest request) {
            if (answer.cause() == ErrorCause.NO_ENDPOINT) {
                // No endpoint was available to say which path it would serve. Fail the request now, or it would wait
                // for an endpoint a second time.
                return request.fromParent() ? DeclineReason.UNTOUCHED.mark(answer) : answer;
            }
            List<String> paths = answer.headers().stream()
                    .filter(header -> answer.status() == ANSWER_STATUS && header.is(LocalContent.FILE_HEADER))
                    .map(HttpHeader::value)
                    .filter(path -> path.startsWith("/") && !path.contains(" "))
                    .limit(MAX_ANSWERED_PATHS)
                    .toList();
            if (!paths.stream().allMatch(path -> LocalContent.allows(request.checkedByParent(), path))) {
                return notCheckedByParent();
            }
            request.editRequest(
                    paths.isEmpty()
                            ? NO_SUBSTITUTE
                            : HeaderEdit.set(LocalContent.FILE_HEADER, String.join(" ", paths)));
            latest = latestSnapshot.get().upstreams();
            if (route.upstream().endpoints().isEmpty()) {
                // The application had no endpoints when the request arrived, so it was unknown which other applications
                // share its server. Look for them again now, because their access filters apply too.
                add(protectionOf(RequestPath.of(forwarded), request));
            }
            paths.forEach(path -> add(protectionOf(RequestPath.of(path), request)));
            latest = Map.of();
            return null;
        }

        @Override
        public @Nullable LocalReply preview(FilteredRequest request) {
            String substitute = route.upstream().levelsBelow() > 0
                    ? "the filters for the rewritten path, if a child load balancer rewrites the request"
                    : "the filters for the index or fallback file, if one is served";
            ParsedRequest.of(request).explain(() -> substitute + " apply too");
            return null;
        }
    }
}
