package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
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
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prevents clients from reaching restricted content through an unrestricted URL. For example, a public URL might be
 * rewritten to {@code /admin}, or lead to a protected index file.
 *
 * <p>The request must therefore also pass the filters for the path that is actually served. {@link #of} lists the
 * paths that may be served, and {@link PathProtection} finds their filters. If the proxy cannot predict the served path,
 * it asks the endpoint.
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

    /** The percent-encoded path that is sent to the application. */
    private final String forwarded;

    /** The filters that the request must pass, without duplicates. */
    private final List<RequestFilter> filters = new ArrayList<>();

    /** The siblings that were found for each percent-encoded path that may be served. */
    private final Map<String, Siblings.Found> siblingsByPath;

    private final Siblings.Found siblingsOfUrl;

    /** The percent-encoded paths that the endpoint has said it will serve. */
    private List<String> answeredPaths = List.of();

    private int passed;

    private DestinationCheck(
            String forwarded, Map<String, Siblings.Found> siblingsByPath, Siblings.Found siblingsOfUrl) {
        this.forwarded = forwarded;
        this.siblingsByPath = siblingsByPath;
        this.siblingsOfUrl = siblingsOfUrl;
    }

    /** Creates the check for a request, or returns null without allocating if none is needed. */
    static @Nullable DestinationCheck of(
            Route route,
            RouteTable routes,
            Supplier<Snapshot> latestSnapshot,
            FilteredRequest request,
            @Nullable RewrittenTarget target) {
        RequestPath rewritten = target == null ? null : target.path();
        if (!isNeeded(route, routes, request.head(), rewritten != null || request.fromParent())) {
            return null;
        }
        RequestPath path = rewritten == null ? request.head().path() : rewritten;
        var protection = new PathProtection(route, routes, request, Map.of());
        var check = new DestinationCheck(
                path.text(), protection.siblingsByPath(), protection.siblings().ofRequestedUrl());

        check.add(protection.of(path));
        check.add(protection.filtersOf(check.siblingsOfUrl, request.head().path()));
        for (String name : shorterNames(path, route.upstream())) {
            check.add(protection.ofNameAlone(name));
        }
        if (substituteMayNeedMore(path, route.upstream(), protection, check.filters)) {
            check.filters.add(
                    check.new FileQuery(route, routes, latestSnapshot, target == null ? null : target.host()));
        }
        return check;
    }

    /** Returns the check of a request that needed none, and is sent to the application with the given path. */
    static DestinationCheck none(RequestPath forwarded) {
        return new DestinationCheck(
                forwarded.text(), Map.of(forwarded.text(), Siblings.Found.NONE), Siblings.Found.NONE);
    }

    /**
     * Returns whether a request might reach a restricted path through a rewrite, an index file or another spelling.
     *
     * @param mayBeRewritten whether a filter has rewritten the path, or a parent load balancer may have done so
     */
    private static boolean isNeeded(Route route, RouteTable routes, RequestHead head, boolean mayBeRewritten) {
        FilterChain own = route.filters();
        boolean mayHaveSubstitutes = mayHaveSubstitutes(route.upstream());
        if (own != null && own.protectsSomePaths() && (mayHaveSubstitutes || own.rewritesPaths())) {
            return true;
        }
        return mayHaveSubstitutes || mayBeRewritten
                ? routes.mayHaveProtectedPart(head)
                : routes.mayResembleProtectedPath(head);
    }

    private static boolean mayHaveSubstitutes(Upstream upstream) {
        return upstream.hasUnknownSubstitutes() || !upstream.substitutes().isEmpty();
    }

    /**
     * Returns the other decoded paths at which a file server offers the same content: {@code /note.html} and {@code
     * /note} for {@code /note.html.gz}.
     */
    private static List<String> shorterNames(RequestPath path, Upstream upstream) {
        List<String> suffixes = new ArrayList<>();
        if (mayHaveSubstitutes(upstream)) {
            LocalContent.ENCODINGS.forEach(encoding -> suffixes.add(encoding.suffix()));
        }
        if (upstream.hasUnknownSubstitutes() || upstream.substitutes().contains(LocalContent.PAGE_SUFFIX)) {
            suffixes.add(LocalContent.PAGE_SUFFIX);
        }
        List<String> names = new ArrayList<>(0);
        String name = path.decoded();
        for (String suffix : suffixes) {
            if (name.endsWith(suffix)) {
                name = name.substring(0, name.length() - suffix.length());
                names.add(name);
            }
        }
        return names;
    }

    /**
     * Returns whether the endpoint might serve another path, such as an index file, that needs other filters than
     * those already {@code required}. The answer is also true where it would be costly to find out.
     */
    private static boolean substituteMayNeedMore(
            RequestPath path, Upstream upstream, PathProtection protection, List<RequestFilter> required) {
        if (upstream.hasUnknownSubstitutes()) {
            return protection.existsOnHost();
        }
        if (upstream.substitutes().size() > MAX_PREDICTED_SUBSTITUTES) {
            return true;
        }
        for (String name : upstream.substitutes()) {
            String file = RequestPath.bytesOf(name);
            if (!name.startsWith("/")) {
                String directory = path.decoded();
                // An index file applies only to a path that ends in a slash, and the page suffix only to other paths.
                if (directory.endsWith("/") == name.equals(LocalContent.PAGE_SUFFIX)) {
                    continue;
                }
                if (path.text().length() > MAX_PREDICTED_DIRECTORY_BYTES
                        || path.anyReading(directory.length(), reading -> !reading.equals(directory))) {
                    return true;
                }
                file = directory + file;
            }
            if (!required.containsAll(protection.of(RequestPath.of(RequestPath.encode(file))))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a reply that hands the request back to the load balancer in front of us. Use this to avoid serving a path
     * whose access rules that load balancer has not checked.
     */
    static LocalReply notCheckedByParent() {
        return DeclineReason.UNTOUCHED.mark(LocalReply.NO_ENDPOINT);
    }

    boolean hasFilters() {
        return !filters.isEmpty();
    }

    int filterCount() {
        return filters.size();
    }

    List<String> answeredPaths() {
        return answeredPaths;
    }

    /** Returns the next filter to run, or null if the request has passed them all. */
    @Nullable
    RequestFilter next() {
        return passed < filters.size() ? filters.get(passed++) : null;
    }

    /**
     * Returns whether this check is also enough under newer routes. It is not if a path has got a protected sibling
     * meanwhile, for example because two applications have learnt the new address of their container at different times.
     */
    boolean holdsFor(Route route, RouteTable routes, RequestHead head, boolean mayBeRewritten) {
        if (!isNeeded(route, routes, head, mayBeRewritten)) {
            return true;
        }
        var siblings = new Siblings(route, routes, head, Map.of());
        return !siblings.ofRequestedUrl().protectsMoreThan(siblingsOfUrl)
                && siblingsByPath.entrySet().stream()
                        .noneMatch(path ->
                                siblings.of(RequestPath.of(path.getKey())).protectsMoreThan(path.getValue()));
    }

    /** Returns this check's heap usage in bytes, counting only the part that grows with the request. */
    int keptBytes() {
        return siblingsByPath.keySet().stream().mapToInt(String::length).sum();
    }

    private void add(List<RequestFilter> protection) {
        protection.stream().filter(filter -> !filters.contains(filter)).forEach(filters::add);
    }

    /**
     * Asks the endpoint which path it will really serve, and checks access to that path. For example, {@code /docs/}
     * may lead to a protected {@code /docs/index.php}.
     *
     * <p>A header on the forwarded request then restricts the endpoint to the checked paths. The check thus stays valid
     * even if the files or the endpoint change.
     */
    private final class FileQuery implements RequestFilter {
        private final Route route;
        private final RouteTable routes;
        private final Supplier<Snapshot> latestSnapshot;

        /** The host set by a rewrite, or null if the client's host is used. */
        private final @Nullable String rewrittenHost;

        FileQuery(Route route, RouteTable routes, Supplier<Snapshot> latestSnapshot, @Nullable String rewrittenHost) {
            this.route = route;
            this.routes = routes;
            this.latestSnapshot = latestSnapshot;
            this.rewrittenHost = rewrittenHost;
        }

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
            var protection = new PathProtection(
                    route, routes, request, latestSnapshot.get().upstreams());
            if (route.upstream().endpoints().isEmpty()) {
                // The application had no endpoint when the request arrived. Now that the server is known, add the
                // access filters of other applications on that server.
                add(protection.of(RequestPath.of(forwarded)));
            }
            answeredPaths = paths;
            paths.forEach(path -> add(protection.of(RequestPath.of(path))));
            siblingsByPath.putAll(protection.siblingsByPath());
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
