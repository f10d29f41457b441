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
 * Applies protection to the place where a request ends up, after it has passed the filters of its route. That destination differs from the
 * requested path after a rewrite, and if an index file or a fallback answers. It is protected by the filters of the route, and by those of
 * a sibling: the application that has the route for the destination, if it leads to the same program. As with a condition, a sibling's
 * protection also covers its paths in another case, and their {@linkplain RequestPath#aliases aliases}.
 *
 * <p>A child in a tree is asked for the results of its rewrites, just as a file server is asked for its index files.
 *
 * <p>One for each such request; used on its event loop.
 */
final class DestinationCheck {
    /** The status of an answer to {@link LocalContent#QUESTION}. */
    static final int ANSWER_STATUS = 204;

    /** Paths in such an answer that are checked, and so may be used: one for each of the 16 levels below, and a file. */
    private static final int MAX_ANSWERED_PATHS = 17;

    private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Maximum number of segments in a {@linkplain #sitePrefixes site prefix}. Each prefix costs one route lookup per
     * reading of a destination.
     */
    private static final int MAX_PREFIX_SEGMENTS = 8;

    /**
     * Number of index files and fallbacks for which the filters are evaluated in advance, in order to save a {@link FileQuestion}. With
     * more, the endpoint is always asked, because a tenant can announce thousands.
     */
    private static final int MAX_PREDICTED_SUBSTITUTES = 4;

    /** Length in bytes of the longest directory for whose index files the filters are evaluated in advance. */
    private static final int MAX_PREDICTED_DIRECTORY_BYTES = 512;

    private static final HeaderEdit NO_SUBSTITUTE =
            HeaderEdit.set(LocalContent.FILE_HEADER, LocalContent.NO_SUBSTITUTE);

    private final Route route;
    private final RouteTable routes;
    private final Supplier<Snapshot> latestSnapshot;

    /** The path that the application gets, percent-encoded. */
    private final String forwarded;

    /** The host that a rewrite gives the application; null for the client's. */
    private final @Nullable String rewrittenHost;

    /** The filters that the request has to pass, each once. */
    private final List<RequestFilter> filters = new ArrayList<>();

    private int passed;

    /** The applications of the latest snapshot while the answer to a {@link FileQuestion} is checked; else empty. */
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
            // The substitutes cannot be predicted, so the endpoint may use only those that it names when it is asked.
            if (hostHasProtection(request.head())) {
                filters.add(new FileQuestion());
            }
        } else if (substitutes.size() > MAX_PREDICTED_SUBSTITUTES
                || substitutes.stream().anyMatch(name -> mayBeProtected(name, path, request))) {
            filters.add(new FileQuestion());
        }
    }

    /** The reply of a child to a request that would end up at a path which its parent has not checked. Another child may serve it. */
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

    /** Returns null, and allocates nothing, if the request cannot reach a protected destination by another path. */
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

    /** The next filter that the request has to pass; null if it may be forwarded. */
    @Nullable
    RequestFilter next() {
        return passed < filters.size() ? filters.get(passed++) : null;
    }

    /** Returns the number of heap bytes held by this check that depend on the size of the request. */
    int keptBytes() {
        return forwarded.length();
    }

    private void add(List<RequestFilter> protection) {
        protection.stream().filter(filter -> !filters.contains(filter)).forEach(filters::add);
    }

    /** The filters that protect a destination, except those that the request has passed on its route. */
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
            // A route for /index.php/public is an intended exception from the protection of the directory above it.
            if (!ofAlias.isEmpty()) {
                ofAlias.removeAll(siblings(head, alias.directory()));
                protecting.addAll(ofAlias);
            }
        }
        protecting.forEach(sibling -> sibling.addAccessProtection(request, destination, found));
        return found;
    }

    /**
     * Returns the filter chains of the siblings that have a route for {@code path}, which is a path as the program sees
     * it. The whole site may be published under a prefix that a rewrite removes, so the path is also looked up under
     * each {@linkplain #sitePrefixes site prefix}.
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
     * Returns the prefixes under which the whole site may be published: the empty prefix, and each parent directory of
     * the requested path that is no longer than the longest prefix of a rewrite on this host.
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
     * Returns whether another route belongs to a different application that leads to the same program. This cannot be
     * determined while either application has no endpoint. The other application is then assumed to be a sibling if
     * this application serves the root of the site.
     *
     * @param ofSite the route for the root of the site in which {@code other} was found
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

    /** The application of a route. If it had no endpoint when the request began, it may have returned while the request waited. */
    private Upstream upstreamOf(Route of) {
        Upstream upstream = of.upstream();
        return upstream.endpoints().isEmpty() ? latest.getOrDefault(upstream.name(), upstream) : upstream;
    }

    private boolean isOwn(@Nullable Route other) {
        return other != null && other.upstream().name().equals(route.upstream().name());
    }

    /** @param name see {@link LocalContent#substitutes} */
    private boolean mayBeProtected(String name, RequestPath path, ParsedRequest request) {
        String file = RequestPath.bytesOf(name);
        if (!name.startsWith("/")) {
            String directory = path.decoded();
            if (!directory.endsWith("/")) {
                return false;
            }
            if (path.text().length() > MAX_PREDICTED_DIRECTORY_BYTES
                    || path.anyReading(directory.length(), reading -> !reading.equals(directory))) {
                // Checking a crafted path again for each index file would multiply the work.
                return true;
            }
            file = directory + file;
        }
        return !filters.containsAll(protectionOf(RequestPath.of(RequestPath.encode(file)), request));
    }

    /**
     * Asks the endpoint which substitutes would answer, because only a file server sees its disk, and only a child knows its filters. The
     * request then names these substitutes, and the endpoint uses no others, even if it has changed or another endpoint gets the request.
     * If the application has no endpoint, the question waits for one.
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
            // A child does not let a request without a body wait, but gives it back to its parent.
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

        /** The headers that the endpoint would get, because a rewrite may depend on them. */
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
                // The question has already waited for as long as the request may.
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
                // Only now is it known which applications are siblings.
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
