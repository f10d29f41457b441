package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Filters in the order in which they are applied. Immutable. */
public final class FilterChain {
    /**
     * Maximum number of header changes in the filters of one route. Each change costs time on every request, so without
     * a limit one application could slow down the proxy.
     */
    static final int MAX_HEADER_EDITS = 100;

    /**
     * Maximum number of conditions in the filters of one route. Each {@code when} and each entry of {@code unless}
     * counts as one.
     */
    static final int MAX_CONDITIONS = 128;

    /**
     * Maximum total number of path suffixes in the filter conditions of one route. The limit bounds the work per
     * request, because the suffixes are searched for every segment of the path.
     */
    static final int MAX_SUFFIXES = 128;

    /**
     * Maximum total {@linkplain SubstringSearch#size size} of the {@code *text*} values in the header conditions of one
     * route. This allows about 300 names of crawlers, and costs at most 64 steps per header byte and 64 KiB of heap.
     */
    static final int MAX_SUBSTRING_CHARS = 4096;

    /**
     * The per-route limit on {@code protectedPaths * rewrites}. Every protected path must also be checked in each of
     * its rewritten forms, so the work grows with this product.
     */
    static final int MAX_REWRITTEN_PATHS = 4096;

    /** The per-route limit on the heap for the rewritten forms of protected paths, which can be long. */
    private static final int MAX_REWRITTEN_BYTES = 2 << 20;

    /** The heap for one rewritten form of a path, excluding its characters: a string, two lists and a matcher. */
    private static final int REWRITTEN_PATH_BYTES = 200;

    /**
     * A child load balancer may have rewrite rules that we do not know. We assume that such a rule changes at most the
     * first 1,024 bytes of a path.
     */
    private static final int UNKNOWN_REWRITE_REACH = 1024;

    /**
     * The chain for a request that has already passed its filters and must not run them again. Do not use it for a
     * route that has no filters; such a route's chain is null.
     */
    public static final FilterChain EMPTY = new FilterChain(List.of(), List.of(), List.of(), true);

    /**
     * When we compare the protection of two routes, this value stands for any {@code respond} filter that denies
     * access. The wording of the error page then makes no difference.
     */
    private static final FilterSpec CLOSED = new RespondSpec(403, "", RespondSpec.PLAIN_TEXT, "");

    private final RequestFilter[] filters;

    /**
     * The compiled filters by spec, without their conditional wrappers. When the chain is rebuilt, unchanged filters
     * are taken from this map, so that they keep their state.
     */
    private final Map<FilterSpec, List<RequestFilter>> bySpec = new HashMap<>();

    /**
     * A summary of this chain's protection, used to tell whether one chain is stricter than another. Contains the specs
     * of access filters, and the names of overwritten or removed request headers.
     */
    private final Set<Object> protection = new HashSet<>();

    /**
     * The protective filters whose conditions depend on the path, such as a login that is required only for {@code
     * /admin}.
     */
    private final List<ConditionalFilter> pathProtection = new ArrayList<>(0);

    /** The filters that control access. */
    private final List<RequestFilter> accessProtection = new ArrayList<>(0);

    private final List<ConditionalFilter.PrefixRewrite> rewrites;

    /**
     * False if some rewrites are unknown, because a child load balancer has not reported them all. Access checks must
     * then assume that any path can be rewritten to any other.
     */
    private final boolean knowsAllRewrites;

    private final boolean readsPath;
    private final boolean rewritesPaths;
    private final boolean admitsOnlySome;
    private final boolean judgesEachRequest;

    /**
     * @param specs the specs from which {@code filters} were compiled, in the same order; empty for a built-in chain
     *     that has no specs
     */
    private FilterChain(
            List<RequestFilter> filters,
            List<FilterSpec> specs,
            List<ConditionalFilter.PrefixRewrite> rewrites,
            boolean knowsAllRewrites) {
        for (int i = 0; i < specs.size(); i++) {
            FilterSpec spec = specs.get(i);
            RequestFilter filter = filters.get(i);
            bySpec.computeIfAbsent(spec, first -> new ArrayList<>(1)).add(unconditional(filter));
            spec.replacedHeaders().forEach(name -> protection.add(name.toLowerCase(Locale.ROOT)));
            if (spec.protection() == FilterSpec.Protection.ACCESS) {
                protection.add(spec.map(inner -> inner instanceof RespondSpec ? CLOSED : inner));
                accessProtection.add(filter);
            }
            if (spec.protection() != FilterSpec.Protection.NONE
                    && filter instanceof ConditionalFilter conditional
                    && conditional.readsPath()) {
                pathProtection.add(conditional);
            }
        }
        this.filters = filters.toArray(RequestFilter[]::new);
        this.rewrites = List.copyOf(rewrites);
        this.knowsAllRewrites = knowsAllRewrites;
        this.admitsOnlySome =
                accessProtection.stream().anyMatch(filter -> !(filter instanceof AllowFilter list) || list.allows());
        this.judgesEachRequest = accessProtection.stream().anyMatch(filter -> !(filter instanceof AllowFilter));
        this.readsPath = filters.stream().anyMatch(RequestFilter::readsPath);
        this.rewritesPaths = specs.stream()
                .anyMatch(spec -> spec.unconditional() instanceof RewriteSpec rewrite
                        && !rewrite.path().isEmpty());
    }

    /** Returns null if there are no filters. */
    public static @Nullable FilterChain of(List<RequestFilter> filters) {
        return filters.isEmpty() ? null : new FilterChain(filters, List.of(), List.of(), true);
    }

    /** Creates the filters of an unnamed application. Returns null if there are none. */
    public static @Nullable FilterChain compile(
            List<FilterSpec> specs, @Nullable FilterChain before, ClientRates rates) {
        return compile("", specs, List.of(), before, rates);
    }

    /**
     * Creates a route's filter chain. Each spec gets a separate filter instance, even if two specs are equal.
     *
     * @param application the application name, which identifies its rate limits across the cluster
     * @param children the child load balancers among the application's endpoints; see {@link ChildRewrites}
     * @param before the application's previous chain, if any
     * @param rates holds the state of rate limits
     * @return the chain, or null if there are no filters
     * @throws IllegalArgumentException if a spec is invalid
     */
    public static @Nullable FilterChain compile(
            String application,
            List<FilterSpec> specs,
            List<EndpointSpec> children,
            @Nullable FilterChain before,
            ClientRates rates) {
        List<FilterSpec> ordered = specs.stream()
                .sorted(Comparator.comparingInt(FilterChain::phase))
                .toList();
        List<ConditionalFilter.PrefixRewrite> rewrites = prefixRewrites(ordered);
        boolean knowsAllRewrites = !ordered.contains(ClosedFilter.DEFINITION_GONE);
        List<LocalContent.Replacement> ofChildren = List.of();
        if (!children.isEmpty()) {
            LocalContent.Rewrites below = ChildRewrites.below(ordered, children);
            rewrites.addAll(ChildRewrites.compile(below));
            knowsAllRewrites = below.complete();
            ofChildren = below.replacements();
        }
        if (!knowsAllRewrites && ordered.stream().anyMatch(FilterChain::protectsPaths)) {
            throw new IllegalArgumentException(
                    "a child load balancer has not reported all of its rewrites, so a rewritten request"
                            + " could bypass the filters that protect individual paths. If it has too many rewrites to report (more than "
                            + ChildRewrites.MAX_PREFIXES
                            + " prefixes, or very long ones), protect the paths on the child, or split the"
                            + " application");
        }
        checkSize(ordered, rewrites.size());
        if (rewrittenPathBytes(ordered, ofChildren) > MAX_REWRITTEN_BYTES) {
            throw new IllegalArgumentException("the rewritten forms of the protected paths need more than "
                    + (MAX_REWRITTEN_BYTES >> 20) + " MiB; shorten the paths, or split the application");
        }
        List<RequestFilter> filters = new ArrayList<>(specs.size());
        Map<FilterSpec, Integer> seen = new HashMap<>();
        for (FilterSpec spec : ordered) {
            List<RequestFilter> known = before == null ? List.of() : before.bySpec.getOrDefault(spec, List.of());
            int index = seen.merge(spec, 1, Integer::sum) - 1;
            RequestFilter filter = index < known.size()
                    ? known.get(index)
                    : compile(spec.unconditional(), place(application, index, spec), rates);
            filters.add(
                    spec instanceof ConditionalSpec conditional
                            ? new ConditionalFilter(conditional, filter, rewrites)
                            : filter);
        }
        return filters.isEmpty() ? null : new FilterChain(filters, ordered, rewrites, knowsAllRewrites);
    }

    /**
     * Returns a cluster-wide ID for a filter, under which load balancers share rate limit counts.
     *
     * @param index distinguishes identical filters within one application
     */
    private static String place(String application, int index, FilterSpec spec) {
        String place = application + " " + index;
        return spec instanceof ConditionalSpec conditional ? place + conditional.when() + conditional.unless() : place;
    }

    private static List<ConditionalFilter.PrefixRewrite> prefixRewrites(List<FilterSpec> specs) {
        List<ConditionalFilter.PrefixRewrite> rewrites = new ArrayList<>();
        for (FilterSpec spec : specs) {
            if (spec.unconditional() instanceof RewriteSpec rewrite && rewrite.replacesPrefix()) {
                boolean ofSomePaths = spec instanceof ConditionalSpec conditional
                        && conditional.when().readsPath();
                rewrites.add(new ConditionalFilter.PrefixRewrite(new RewriteFilter(rewrite), !ofSomePaths));
            }
        }
        return rewrites;
    }

    private static boolean protectsPaths(FilterSpec spec) {
        return spec.protection() != FilterSpec.Protection.NONE
                && spec instanceof ConditionalSpec conditional
                && (conditional.when().readsPath()
                        || conditional.unless().stream().anyMatch(Condition::readsPath));
    }

    /**
     * Returns a sort key that puts {@code respond} filters after ordinary filters, and {@code rewrite} filters last.
     * This ensures that a request passes all access checks and limits before it gets a fixed response.
     */
    private static int phase(FilterSpec spec) {
        return spec.unconditional() instanceof RespondSpec ? 1 : spec.unconditional() instanceof RewriteSpec ? 2 : 0;
    }

    /**
     * Estimates the heap in bytes that a chain needs for the rewritten forms of its protected paths. Unlike the rest of a
     * chain, this is not proportional to the size of the specs.
     */
    private static long rewrittenPathBytes(List<FilterSpec> specs, List<LocalContent.Replacement> ofChildren) {
        int rewrites = ofChildren.size();
        long targetChars = 0;
        for (LocalContent.Replacement replacement : ofChildren) {
            targetChars += replacement.to().length();
        }
        for (FilterSpec spec : specs) {
            if (spec.unconditional() instanceof RewriteSpec rewrite && rewrite.replacesPrefix()) {
                rewrites++;
                targetChars += rewrite.path().length();
            }
        }
        long bytes = 0;
        if (rewrites > 0) {
            for (String path : protectedPaths(specs)) {
                // ConditionalFilter keeps up to two copies of a path for each rewrite.
                bytes += 2 * (targetChars + (long) rewrites * (REWRITTEN_PATH_BYTES + path.length()));
            }
        }
        return bytes;
    }

    /** Returns the paths in the conditions of all protective filters. */
    private static List<String> protectedPaths(List<FilterSpec> specs) {
        List<String> paths = new ArrayList<>();
        for (FilterSpec spec : specs) {
            if (spec instanceof ConditionalSpec conditional && spec.protection() != FilterSpec.Protection.NONE) {
                List<Condition> conditions = new ArrayList<>(conditional.unless());
                conditions.add(conditional.when());
                for (Condition condition : conditions) {
                    paths.addAll(condition.paths());
                    paths.addAll(condition.exactPaths());
                }
            }
        }
        return paths;
    }

    private static void checkSize(List<FilterSpec> specs, int rewrites) {
        int edits = 0;
        List<Condition> conditions = new ArrayList<>();
        for (FilterSpec spec : specs) {
            if (spec.unconditional() instanceof HeadersSpec headers) {
                edits += headers.request().size() + headers.response().size();
            }
            if (spec instanceof ConditionalSpec conditional) {
                conditions.add(conditional.when());
                conditions.addAll(conditional.unless());
            }
        }
        if (edits > MAX_HEADER_EDITS) {
            throw new IllegalArgumentException("the filters change more than " + MAX_HEADER_EDITS + " headers");
        }
        if (conditions.size() > MAX_CONDITIONS
                || conditions.stream()
                                .mapToInt(matcher -> matcher.suffixes().size())
                                .sum()
                        > MAX_SUFFIXES) {
            throw new IllegalArgumentException(
                    "the filters have more than " + MAX_CONDITIONS + " conditions or " + MAX_SUFFIXES + " suffixes");
        }
        int substringChars = 0;
        for (Condition condition : conditions) {
            for (List<String> values : condition.headers().values()) {
                substringChars += SubstringSearch.size(values);
            }
        }
        if (substringChars > MAX_SUBSTRING_CHARS) {
            throw new IllegalArgumentException(
                    "the header values with * at both ends have more than " + MAX_SUBSTRING_CHARS
                            + " characters, with each list rounded up to a multiple of 64; shorten or combine the lists");
        }
        if ((long) protectedPaths(specs).size() * rewrites > MAX_REWRITTEN_PATHS) {
            throw new IllegalArgumentException(
                    "every rewrite must be checked against every protected path, and there are more than "
                            + MAX_REWRITTEN_PATHS + " combinations; split the application");
        }
    }

    private static RequestFilter compile(FilterSpec spec, String place, ClientRates rates) {
        if (spec instanceof RequestFilter && spec instanceof Responder) {
            throw new IllegalArgumentException(
                    "an object cannot be both a filter and a responder; use separate objects");
        } else if (spec instanceof RequestFilter filter) {
            filter.validate();
            return filter;
        } else if (spec instanceof Responder responder) {
            return request -> {
                request.respondWith(responder);
                return null;
            };
        } else if (spec instanceof HstsSpec hsts) {
            return new HstsFilter(hsts);
        } else if (spec instanceof ClientListSpec list) {
            return new AllowFilter(list);
        } else if (spec instanceof AllowFilter.Bound bound) {
            return new AllowFilter(bound.spec(), bound.lists());
        } else if (spec instanceof ClientCertificateSpec certificates) {
            return new ClientCertificateFilter(certificates);
        } else if (spec instanceof RespondSpec respond) {
            return new RespondFilter(respond);
        } else if (spec instanceof RewriteSpec rewrite) {
            return new RewriteFilter(rewrite);
        } else if (spec instanceof RateLimitSpec limit) {
            return new RateLimitFilter(rates.newLimit(place, limit), limit.header());
        } else if (spec instanceof HeadersSpec headers) {
            return new HeadersFilter(headers);
        } else if (spec instanceof MaintenanceSpec maintenance) {
            return new MaintenanceFilter(maintenance);
        } else if (spec instanceof CompressSpec compress) {
            return new CompressFilter(compress);
        } else if (spec instanceof CacheSpec cache) {
            return new CacheFilter(cache);
        }
        throw new IllegalArgumentException(spec.getClass().getName() + " is not a RequestFilter");
    }

    /**
     * Validates a combination of filter specs.
     *
     * @return an error message, or null if the specs are valid
     */
    public static @Nullable String fault(FilterSpec... specs) {
        try {
            List<FilterSpec> bound = new ArrayList<>();
            for (FilterSpec spec : specs) {
                // Files and host names are valid here, although they have not been loaded yet.
                bound.add(
                        ClientListSpec.externalLists(spec).isEmpty()
                                ? spec
                                : spec.map(list -> new AllowFilter.Bound((ClientListSpec) list, List.of(), 0)));
            }
            compile(bound, null, new ClientRates());
            return null;
        } catch (IllegalArgumentException e) {
            return e.getMessage();
        }
    }

    /**
     * Returns whether a client may open a non-HTTP connection. Only {@code allow} and {@code deny} filters can be
     * evaluated without HTTP. If any other filter applies, the connection is rejected.
     *
     * @param host the TLS server name, or empty if there is none
     */
    public boolean admits(InetAddress client, String host) {
        return admits(client, host, false);
    }

    private boolean admits(InetAddress client, String host, boolean skipAwaited) {
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        for (RequestFilter candidate : filters) {
            RequestFilter filter = candidate instanceof ConditionalFilter conditional
                    ? conditional.forConnection(client, name)
                    : candidate;
            if (filter instanceof AllowFilter allow) {
                boolean skipped = skipAwaited && allow.awaitedList(ClientChain.of(client)) != null;
                if (!skipped && !allow.admits(client)) {
                    return false;
                }
            } else if (filter != null) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a non-HTTP connection cannot be admitted yet only because an address list is being loaded. */
    public boolean awaitsList(InetAddress client, String host) {
        return !admits(client, host) && admits(client, host, true);
    }

    /**
     * Returns whether any request for a host may require a client certificate.
     *
     * @param host the TLS server name, or empty if there is none
     */
    public boolean needsClientCertificate(String host) {
        for (RequestFilter candidate : filters) {
            RequestFilter filter =
                    candidate instanceof ConditionalFilter conditional ? conditional.forHost(host) : candidate;
            if (filter instanceof ClientCertificateFilter) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a chain that rejects all requests, for an application that has an invalid filter. Simply skipping that
     * filter would be unsafe, because it might be an access check.
     */
    public static FilterChain refusing() {
        FilterChain chain = new FilterChain(List.of(new Refusal(LocalReply.BAD_FILTER)), List.of(), List.of(), false);
        chain.protection.add(LocalReply.BAD_FILTER);
        chain.accessProtection.add(chain.get(0));
        return chain;
    }

    /**
     * Returns whether this chain has any protection that the other chain lacks. Examples are requiring a password and
     * stripping a forgeable request header.
     *
     * @param others the other chain, or null for no filters
     */
    public boolean protectsMoreThan(@Nullable FilterChain others) {
        return others == null ? !protection.isEmpty() : !others.protection.containsAll(protection);
    }

    /** Whether any filter {@linkplain RequestFilter#readsPath reads the path}. */
    public boolean readsPath() {
        return readsPath;
    }

    /** Whether any filter needs the path to be normalised. */
    public boolean needsNormalPath(RequestPath path) {
        return Arrays.stream(filters).anyMatch(filter -> PathMatchingFilter.needsNormalPath(filter, path));
    }

    public boolean rewritesPaths() {
        return rewritesPaths;
    }

    /**
     * Applies only the rewrite filters, to determine the path that the application will see.
     *
     * @return a filter's reply, such as a redirect, or null if there is none
     */
    public @Nullable LocalReply applyRewrites(FilteredRequest request) {
        for (RequestFilter candidate : filters) {
            LocalReply reply = unconditional(candidate) instanceof RewriteFilter ? candidate.apply(request) : null;
            if (reply != null) {
                return reply;
            }
        }
        return null;
    }

    /**
     * Returns whether a prefix rewrite could turn the first path into the second. Both paths must be decoded. Case is
     * ignored.
     */
    public boolean mayRewrite(String from, String to) {
        return !knowsAllRewrites
                || rewrites.stream().anyMatch(rewrite -> rewrite.filter().mayRewrite(from, to));
    }

    /** Returns the length in bytes of the longest path prefix that any rewrite removes or adds. */
    public int rewriteReach() {
        int reach = knowsAllRewrites ? 0 : UNKNOWN_REWRITE_REACH;
        for (int i = 0; i < rewrites.size(); i++) {
            reach = Math.max(reach, rewrites.get(i).filter().reach());
        }
        return reach;
    }

    /** Returns whether any filter controls access to the application. */
    public boolean decidesAccess() {
        return !accessProtection.isEmpty();
    }

    /** Returns whether the application has an access filter other than a deny list for all requests. */
    public boolean admitsOnlySome() {
        return admitsOnlySome;
    }

    /** Returns whether a client that passes with one request might be refused with another, or be named as another user. */
    public boolean judgesEachRequest() {
        return judgesEachRequest;
    }

    /**
     * Returns whether any protective filter depends on the path, such as a login that is required only for {@code
     * /admin}.
     */
    public boolean protectsSomePaths() {
        return !pathProtection.isEmpty();
    }

    /**
     * Collects the additional protective filters that apply after a path rewrite. For example, a request that is
     * rewritten to {@code /admin} must pass the login for {@code /admin}.
     *
     * @param destination the path that is actually served
     * @param to receives the filters
     */
    public void addSkippedProtection(ConditionResults results, RequestPath destination, List<RequestFilter> to) {
        for (ConditionalFilter conditional : pathProtection) {
            RequestFilter filter = conditional.forDestination(results, destination);
            if (filter != null && !results.isApplied(conditional)) {
                to.add(filter);
            }
        }
    }

    /**
     * Collects the access filters that protect {@code destination}, so that a rewrite from another route cannot bypass
     * them.
     *
     * @param to receives the filters
     */
    public void addAccessProtection(ConditionResults results, RequestPath destination, List<RequestFilter> to) {
        for (RequestFilter candidate : accessProtection) {
            RequestFilter filter = candidate instanceof ConditionalFilter conditional
                    ? conditional.forDestination(results, destination)
                    : candidate;
            if (filter != null && filter.appliesToRewrittenRequests()) {
                to.add(filter);
            }
        }
    }

    /** Returns the maintenance reply for a client, or null if the client may use the application. */
    public @Nullable LocalReply maintenanceReply(ClientChain client) {
        for (RequestFilter candidate : filters) {
            if (candidate instanceof MaintenanceFilter maintenance) {
                return maintenance.replyTo(client);
            }
        }
        return null;
    }

    /**
     * Applies this chain's header changes and host rewrites to a request that the proxy itself generates. All other
     * filters, including path rewrites, are skipped.
     */
    public void editRequest(RequestHead head, InetAddress client, HeaderEdits edits, RewrittenTarget target) {
        for (RequestFilter candidate : filters) {
            RequestFilter filter = candidate instanceof ConditionalFilter conditional
                    ? conditional.forOwnRequest(head, client)
                    : candidate;
            if (filter instanceof HeadersFilter headers) {
                headers.editRequest(head, client, edits);
            } else if (filter instanceof RewriteFilter rewrite
                    && !rewrite.host().isEmpty()) {
                target.setHostIfAbsent(rewrite.host());
            }
        }
    }

    public void forEachRateLimit(Consumer<RateLimit> action) {
        for (RequestFilter candidate : filters) {
            if (unconditional(candidate) instanceof RateLimitFilter limiting) {
                action.accept(limiting.limit());
            }
        }
    }

    private static RequestFilter unconditional(RequestFilter filter) {
        return filter instanceof ConditionalFilter conditional ? conditional.wrapped() : filter;
    }

    /** Applies only the filters that decide whether a request is logged. */
    public void selectLog(FilteredRequest request) {
        for (RequestFilter filter : filters) {
            if (unconditional(filter) instanceof LogFilter) {
                filter.prepareResponse(request);
            }
        }
    }

    public int size() {
        return filters.length;
    }

    public RequestFilter get(int index) {
        return filters[index];
    }

    /** Returns whether the chain contains a {@link SharedServer}. */
    public boolean sharesServer() {
        return bySpec.containsKey(new SharedServer());
    }

    /** Returns whether the chain contains a {@link TemporaryRedirect}. */
    public boolean redirectsTemporarily() {
        for (RequestFilter filter : filters) {
            if (filter instanceof TemporaryRedirect) {
                return true;
            }
        }
        return false;
    }
}
