package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.ParsedRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies protection to the place where a request ends up, after it has passed the filters of its route. That destination differs from the
 * requested path after a rewrite, and if an index file or a fallback answers. It is protected by the filters of the route, and by those of
 * a sibling: the application that has the route for the destination, if it leads to the same program. As with a condition, a sibling's
 * protection also covers its paths in another case, and their {@linkplain RequestPath#aliases aliases}.
 *
 * <p>One for each such request; used on its event loop.
 */
final class DestinationCheck {
    private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(30);

    /** Segments of the longest prefix under which a sibling is looked for. Each costs a look-up for every reading of a destination. */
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

    /** The path that the application gets, percent-encoded. */
    private final String forwarded;

    /** The filters that the request has to pass, each once. */
    private final List<RequestFilter> filters = new ArrayList<>();

    private int passed;

    private DestinationCheck(Route route, RouteTable routes, ParsedRequest request, RequestPath path) {
        this.route = route;
        this.routes = routes;
        this.forwarded = path.text();
        add(protectionOf(path, request));
        List<String> substitutes = route.upstream().substitutes();
        if (substitutes.size() > MAX_PREDICTED_SUBSTITUTES
                || substitutes.stream().anyMatch(name -> mayBeProtected(name, path, request))) {
            filters.add(new FileQuestion());
        } else if (route.upstream().hasUnknownSubstitutes() && hostHasProtection(request.head())) {
            // The request may wait for an endpoint, whose substitutes are not known yet.
            request.editRequest(NO_SUBSTITUTE);
        }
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
            Route route, RouteTable routes, ParsedRequest request, @Nullable RewrittenTarget target) {
        FilterChain own = route.filters();
        RequestPath rewritten = target == null ? null : target.path();
        boolean mayHaveSubstitutes =
                !route.upstream().substitutes().isEmpty() || route.upstream().hasUnknownSubstitutes();
        RequestHead head = request.head();
        boolean needed = own != null && own.protectsSomePaths() && (mayHaveSubstitutes || own.rewritesPaths());
        boolean mayReachSibling = mayHaveSubstitutes || rewritten != null
                ? routes.isDivided(head)
                : routes.mayResembleProtectedPath(head);
        if (!needed && !mayReachSibling) {
            return null;
        }
        return new DestinationCheck(route, routes, request, rewritten == null ? head.path() : rewritten);
    }

    /** The next filter that the request has to pass; null if it may be forwarded. */
    @Nullable
    RequestFilter next() {
        return passed < filters.size() ? filters.get(passed++) : null;
    }

    /** Bytes of heap whose number a client can choose. */
    int keptBytes() {
        return forwarded.length();
    }

    private void add(List<RequestFilter> protection) {
        protection.stream().filter(filter -> !filters.contains(filter)).forEach(filters::add);
    }

    /** The filters that protect a destination, except those that the request has passed on its route. */
    private List<RequestFilter> protectionOf(RequestPath destination, ParsedRequest request) {
        List<RequestFilter> found = new ArrayList<>();
        if (route.filters() != null) {
            route.filters().addSkippedProtection(request, destination, found);
        }
        RequestHead head = request.head();
        if (!routes.isDivided(head)) {
            return found;
        }
        List<FilterChain> siblings = siblings(head, destination.decoded());
        if (destination.anyReading(reading -> !siblings(head, reading).equals(siblings))) {
            found.add(refused -> RequestPath.AMBIGUOUS);
            return found;
        }
        Set<FilterChain> protecting = new LinkedHashSet<>(siblings);
        for (RequestPath.Alias alias : destination.aliases()) {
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
     * The filters of the siblings that have a route for a path of the program. The whole site may be served under a prefix, so the path is
     * also looked up below the parent directories of the requested path.
     */
    private List<FilterChain> siblings(RequestHead head, String path) {
        List<FilterChain> siblings = new ArrayList<>(0);
        String requested = head.path().decoded();
        int slash = 0;
        for (int segments = 0; slash >= 0 && segments <= MAX_PREFIX_SEGMENTS; segments++) {
            String prefix = requested.substring(0, slash);
            String outside = prefix + path;
            Predicate<Route> protects = other -> other.filters() != null
                    && other.filters().decidesAccess()
                    && (prefix.isEmpty() || other.filters().mayRewrite(outside, path))
                    && isSibling(other, routes.match(head, prefix + "/"));
            Route other = routes.match(head, outside, protects);
            if (other != null && protects.test(other)) {
                siblings.add(other.filters());
            }
            slash = requested.indexOf('/', slash + 1);
        }
        return siblings;
    }

    /**
     * Whether another application leads to the same program. That is unknown while either has no endpoint. It is then assumed if the other
     * application's route lies inside this application's site.
     *
     * @param ofSite the route for the root of that site
     */
    private boolean isSibling(Route other, @Nullable Route ofSite) {
        if (isOwn(other)) {
            return false;
        }
        return other.upstream().endpoints().isEmpty()
                        || route.upstream().endpoints().isEmpty()
                ? isOwn(ofSite)
                : other.upstream().sharesProgramWith(route.upstream());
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
                    || path.anyReading(reading -> !reading.equals(directory))) {
                // Checking a crafted path again for each index file would multiply the work.
                return true;
            }
            file = directory + file;
        }
        return !filters.containsAll(protectionOf(RequestPath.of(RequestPath.encode(file)), request));
    }

    /**
     * Asks the endpoint which file would answer, because only the endpoint sees the disk. The request then names that file, and the
     * endpoint uses no other substitute, even if its disk has changed or another endpoint gets the request.
     */
    private final class FileQuestion implements RequestFilter {
        @Override
        public String name() {
            return "files";
        }

        @Override
        public @Nullable LocalReply apply(FilteredRequest request) {
            List<HttpHeader> headers = List.of(
                    new HttpHeader("Host", "localhost"),
                    new HttpHeader(LocalContent.FILE_HEADER, LocalContent.QUESTION));
            ParsedRequest.of(request)
                    .ask(
                            new Subrequest(route.upstream().name(), forwarded, headers, true, QUESTION_TIMEOUT, 0),
                            answer -> resumed -> allow(answer, ParsedRequest.of(resumed)));
            return null;
        }

        private @Nullable LocalReply allow(LocalReply answer, ParsedRequest request) {
            if (answer.cause() == ErrorCause.NO_ENDPOINT) {
                // The question has already waited for as long as the request may.
                return LocalReply.NO_ENDPOINT;
            }
            String file = HttpHeader.first(answer.headers(), LocalContent.FILE_HEADER)
                    .filter(named -> named.startsWith("/"))
                    .orElse(null);
            if (file == null) {
                request.editRequest(NO_SUBSTITUTE);
            } else {
                request.editRequest(HeaderEdit.set(LocalContent.FILE_HEADER, file));
                add(protectionOf(RequestPath.of(file), request));
            }
            return null;
        }

        @Override
        public @Nullable LocalReply preview(FilteredRequest request) {
            ParsedRequest.of(request)
                    .explain(() -> "if an index file or the fallback answers, the filters for that file apply too");
            return null;
        }
    }
}
