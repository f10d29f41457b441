package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ConditionResults;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.SharedServer;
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
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prevents clients from reaching restricted content through an unrestricted URL. For example, a public URL might be
 * rewritten to {@code /admin}, or lead to a protected index file.
 *
 * <p>The request must therefore also pass the filters for the path that is actually served. This includes the access
 * filters of other applications on the same server ("siblings"). If the proxy cannot predict the served path, it asks
 * the endpoint.
 *
 * <p>Each instance handles one request and is confined to an event loop.
 */
final class DestinationCheck {
    /**
     * Before forwarding a request, the proxy may ask the endpoint which file it will serve. A valid answer has this
     * HTTP status.
     */
    static final int ANSWER_STATUS = 204;

    /**
     * Maximum number of paths in the answer to a {@link FileQuery}. The question may pass through up to 16 nested
     * load balancers, each of which can add a rewritten path. The file server adds one more.
     */
    private static final int MAX_ANSWERED_PATHS = 17;

    private static final Duration PATH_QUERY_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Maximum number of path segments in a prefix returned by {@link #sitePrefixes}. Each prefix costs several route
     * lookups, so the limit keeps deeply nested paths cheap.
     */
    private static final int MAX_PREFIX_SEGMENTS = 8;

    /**
     * The maximum number of index and fallback files, such as {@code index.html}, whose access rules we check per
     * request. If a site has more, we first ask the endpoint which file it will serve.
     */
    private static final int MAX_PREDICTED_SUBSTITUTES = 5;

    /**
     * Maximum length of a directory path for which the proxy checks access to every possible index file. For longer
     * paths that is too expensive, so the proxy asks the endpoint which file it will serve.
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
     * The current upstreams, by name. They can change while we ask an endpoint which file it will serve. This map is
     * filled only while we process the endpoint's answer.
     */
    private Map<String, Upstream> latest = Map.of();

    private DestinationCheck(
            Route route,
            RouteTable routes,
            Supplier<Snapshot> latestSnapshot,
            FilteredRequest request,
            RequestPath path,
            @Nullable String rewrittenHost) {
        this.rewrittenHost = rewrittenHost;
        this.route = route;
        this.routes = routes;
        this.latestSnapshot = latestSnapshot;
        this.forwarded = path.text();
        ConditionResults results = new ConditionResults(request);
        add(protectionOf(path, results));
        List<String> substitutes = route.upstream().substitutes();
        String file = path.decoded();
        if (route.upstream().hasUnknownSubstitutes() || !substitutes.isEmpty()) {
            for (LocalContent.Encoding encoding : LocalContent.ENCODINGS) {
                file = addProtectionWithout(encoding.suffix(), file, results);
            }
        }
        if (route.upstream().hasUnknownSubstitutes() || substitutes.contains(LocalContent.PAGE_SUFFIX)) {
            addProtectionWithout(LocalContent.PAGE_SUFFIX, file, results);
        }
        if (route.upstream().hasUnknownSubstitutes()) {
            // The proxy cannot predict which path this endpoint will actually serve. If the host has any protected
            // paths, ask the endpoint first, so that access to the actual path can be checked.
            if (hostHasProtection(request.head())) {
                filters.add(new FileQuery());
            }
        } else if (substitutes.size() > MAX_PREDICTED_SUBSTITUTES
                || substitutes.stream().anyMatch(name -> mayBeProtected(name, path, results))) {
            filters.add(new FileQuery());
        }
    }

    /**
     * Returns a reply that hands the request back to the load balancer in front of us. Use this to avoid serving a path
     * whose access rules that load balancer has not checked.
     */
    static LocalReply notCheckedByParent() {
        return DeclineReason.UNTOUCHED.mark(LocalReply.NO_ENDPOINT);
    }

    /**
     * Applies the rules for {@code /note} to {@code /note.html}, or those for a file to its precompressed copy. Rules that also
     * cover a neighbouring name are skipped, so that an exception for {@code /login.html} still holds on a protected site.
     *
     * @return the path without the suffix
     */
    private String addProtectionWithout(String suffix, String path, ConditionResults results) {
        if (!path.endsWith(suffix)) {
            return path;
        }
        String shorter = path.substring(0, path.length() - suffix.length());
        String name = RequestPath.encode(shorter);
        List<RequestFilter> protection = protectionOf(RequestPath.of(name), results);
        if (!protection.isEmpty()) {
            protection.removeAll(protectionOf(RequestPath.of(name + "-"), results));
            add(protection);
        }
        return shorter;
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
     * Creates the check for a request, or returns null without allocating if none is needed. A check is needed when the
     * request might reach a restricted path indirectly: through a rewrite, an index file or another spelling of the
     * path.
     */
    static @Nullable DestinationCheck of(
            Route route,
            RouteTable routes,
            Supplier<Snapshot> latestSnapshot,
            FilteredRequest request,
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

    /** Returns the next filter to run, or null if the request has passed them all. */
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

    /** Returns the filters that protect the destination path, except those that the request has already passed. */
    private List<RequestFilter> protectionOf(RequestPath destination, ConditionResults results) {
        List<RequestFilter> found = new ArrayList<>();
        FilterChain own = upstreamOf(route).filters();
        if (own != null) {
            own.addSkippedProtection(results, destination, found);
        }
        RequestHead head = results.request().head();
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
            // A server may treat /index.php/admin as /admin, so apply the filters of /admin too. Skip filters inherited
            // from "/", so that a protected site can still have public paths below /index.php.
            if (!ofAlias.isEmpty()) {
                ofAlias.removeAll(siblings(head, alias.directory()));
                protecting.addAll(ofAlias);
            }
        }
        protecting.forEach(sibling -> sibling.addAccessProtection(results, destination, found));
        return found;
    }

    /**
     * Returns the access filters of other routes that lead to the same path on the same server. For example, a
     * protected {@code /shop/admin} may be rewritten to {@code /admin}. Its filters must then also apply to other
     * requests for the server's {@code /admin}.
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
     * Returns the path prefixes that a rewrite rule might strip. For {@code /shop/cart/item}, these are "", {@code
     * /shop} and {@code /shop/cart}. Prefixes too long for any of the host's rules are omitted.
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
     * Returns whether {@code other} leads to the same server as this request, but under a different application name.
     * If either application has no endpoints to compare, we rely on a {@link SharedServer}, or guess from the URLs. For
     * example, {@code /shop/admin} probably shares a server with {@code /shop/}.
     *
     * @param other the route to test, such as {@code /shop/admin}
     * @param ofSite the route that encloses it, such as {@code /shop/}
     */
    private boolean isSibling(Route other, @Nullable Route ofSite) {
        if (isOwn(other)) {
            return false;
        }
        Upstream own = upstreamOf(route);
        Upstream ofOther = upstreamOf(other);
        if (!ofOther.endpoints().isEmpty() && !own.endpoints().isEmpty()) {
            return ofOther.sharesProgramWith(own);
        }
        return isOwn(ofSite) || Objects.requireNonNull(other.filters()).sharesServer();
    }

    /**
     * Returns the upstream of a route. An upstream without endpoints is looked up again in the newest snapshot, because
     * endpoints may have appeared while the request waited.
     */
    private Upstream upstreamOf(Route candidate) {
        Upstream upstream = candidate.upstream();
        return upstream.endpoints().isEmpty() ? latest.getOrDefault(upstream.name(), upstream) : upstream;
    }

    private boolean isOwn(@Nullable Route other) {
        return other != null && other.upstream().name().equals(route.upstream().name());
    }

    /**
     * Returns whether an index or fallback file might need more access checks than the requested path.
     *
     * @param name the file name; see {@link LocalContent#substitutes}
     * @param path the request path
     */
    private boolean mayBeProtected(String name, RequestPath path, ConditionResults results) {
        String file = RequestPath.bytesOf(name);
        if (!name.startsWith("/")) {
            String directory = path.decoded();
            // An index file applies only to a path that ends in a slash, and the page suffix only to other paths.
            if (directory.endsWith("/") == name.equals(LocalContent.PAGE_SUFFIX)) {
                return false;
            }
            if (path.text().length() > MAX_PREDICTED_DIRECTORY_BYTES
                    || path.anyReading(directory.length(), reading -> !reading.equals(directory))) {
                // Predicting the file for a long or ambiguous path takes CPU time that an attacker could exploit.
                // Return true, which makes the proxy ask the endpoint for the file's name instead.
                return true;
            }
            file = directory + file;
        }
        return !filters.containsAll(protectionOf(RequestPath.of(RequestPath.encode(file)), results));
    }

    /**
     * Asks the endpoint which path it will really serve, and checks access to that path. For example, {@code /docs/}
     * may lead to a protected {@code /docs/index.php}.
     *
     * <p>A header on the forwarded request then restricts the endpoint to the checked paths. The check thus stays valid
     * even if the files or the endpoint change.
     */
    private final class FileQuery implements RequestFilter {
        @Override
        public String name() {
            return "files";
        }

        @Override
        public @Nullable LocalReply apply(FilteredRequest request) {
            RequestHead head = request.head();
            Upstream upstream = route.upstream();
            // Wait for an endpoint, unless a parent load balancer can retry the request elsewhere. Only requests
            // without a body can be retried.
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
                            PATH_QUERY_TIMEOUT.plus(upstream.limits().maxWait()),
                            0),
                    head.text(0, head.methodEnd),
                    answer -> resumed -> allow(answer, resumed));
            return null;
        }

        /**
         * Returns the headers to send when asking the endpoint which path it would serve. The client's headers are
         * included, because a rewrite may depend on them.
         */
        private List<HttpHeader> headers(FilteredRequest request) {
            RequestHead head = request.head();
            List<HttpHeader> sent =
                    head.lines.toList(line -> HeaderField.isForwarded(head.lines.kind[line], request.trusted()));
            List<HttpHeader> headers = new ArrayList<>(request.requestEdits().applyTo(sent, name -> false));
            headers.removeIf(header -> header.is(LocalContent.FILE_HEADER));
            headers.add(new HttpHeader(LocalContent.FILE_HEADER, LocalContent.QUERY));
            if (head.upgrade) {
                headers.add(new HttpHeader("Connection", "Upgrade"));
                headers.add(new HttpHeader("Upgrade", head.value(head.upgradeLine)));
            }
            String host = rewrittenHost == null ? head.text(head.authorityStart, head.authorityEnd) : rewrittenHost;
            headers.add(new HttpHeader("Host", host.isEmpty() ? "localhost" : host));
            return headers;
        }

        private @Nullable LocalReply allow(LocalReply answer, FilteredRequest request) {
            if (answer.cause() == ErrorCause.NO_ENDPOINT) {
                // The file query found no endpoint in time. Fail the client's request now, or it would go through the
                // same wait again.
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
            ConditionResults results = new ConditionResults(request);
            if (route.upstream().endpoints().isEmpty()) {
                // The application had no endpoint when the request arrived. Now that the server is known, add the
                // access filters of other applications on that server.
                add(protectionOf(RequestPath.of(forwarded), results));
            }
            paths.forEach(path -> add(protectionOf(RequestPath.of(path), results)));
            latest = Map.of();
            return null;
        }

        @Override
        public @Nullable LocalReply preview(FilteredRequest request) {
            String substitute = route.upstream().levelsBelow() > 0
                    ? "if a child load balancer rewrites the request, the filters for the rewritten path"
                    : "if an index or fallback file is served, the filters for that file";
            request.explain(() -> substitute + " apply too");
            return null;
        }
    }
}
