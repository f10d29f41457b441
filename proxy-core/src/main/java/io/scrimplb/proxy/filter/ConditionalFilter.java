package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a filter only to requests that satisfy a {@link ConditionalSpec}.
 *
 * <p>The path that is finally served, called the <em>destination</em>, can differ from the requested path. Examples are
 * rewrites and index files. For protective filters, the conditions are tested against both paths. Otherwise a client
 * could reach protected content through a public path.
 */
final class ConditionalFilter implements PathMatchingFilter {
    /**
     * Rejects a request with an ambiguous path. Used when the decision to run the filter would depend on how the
     * application interprets the path.
     */
    private static final RequestFilter REFUSAL = Refusal.AMBIGUOUS_PATH;

    private final RequestFilter filter;
    private final boolean readsPath;
    private final boolean decidesAccess;

    private final Verdict applies;
    private final Verdict undecided = new Verdict(REFUSAL, "the path is ambiguous");
    private final Verdict preflight = new Verdict(Preflight.FILTER, "skipped for this OPTIONS request");

    /** The conditions as configured, which apply to the path that the client sends. */
    private final Rule written;

    /**
     * The rules for the final path of a request, which may differ from the requested path after a rewrite. The filter
     * applies if any rule matches.
     */
    private final List<Rule> forDestination = new ArrayList<>(1);

    private record Rule(ConditionMatcher when, List<ConditionMatcher> unless) {}

    /**
     * The result of evaluating the conditions for a request.
     *
     * @param action the filter to run, or null to skip it
     * @param reason the data from which {@code toString} builds the text for {@code scrimp explain}
     */
    private record Verdict(@Nullable RequestFilter action, Object reason) {
        @Override
        public String toString() {
            return action != null
                    ? reason.toString()
                    : reason instanceof Integer index
                            ? "skipped, because unless[" + index + "] matches"
                            : "skipped, because when." + reason + " does not match";
        }
    }

    /**
     * A rule that rewrites a path prefix.
     *
     * @param ofAllPaths false if the rule's "when" condition restricts it to certain paths
     */
    record PrefixRewrite(RewriteFilter filter, boolean ofAllPaths) {}

    ConditionalFilter(ConditionalSpec spec, RequestFilter filter, List<PrefixRewrite> rewrites) {
        boolean protects = spec.protection() != Protection.NONE;
        this.written = new Rule(
                new ConditionMatcher(
                        spec.when(),
                        protects ? ConditionMatcher.Reading.BROAD : ConditionMatcher.Reading.LITERAL,
                        spec.filter().protection() != Protection.NONE),
                spec.unless().stream()
                        .map(condition -> new ConditionMatcher(condition, ConditionMatcher.Reading.NARROW, false))
                        .toList());
        this.filter = filter;
        this.applies = new Verdict(filter, "its condition matches");
        this.readsPath = written.when.readsPath() || written.unless.stream().anyMatch(ConditionMatcher::readsPath);
        this.decidesAccess = spec.filter().protection() == Protection.ACCESS;
        if (protects) {
            forDestination.add(new Rule(written.when, exceptionsAfter(rewrites)));
        }
        // Protection follows rewrites: if /shop/admin needs a login and is rewritten to /admin, then /admin needs one
        // too. Ordinary filters do not follow rewrites, because they might add a privileged header to the wrong
        // requests.
        if (spec.filter().protection() != Protection.NONE) {
            rewrites.forEach(rewrite -> addRuleAfter(rewrite.filter()));
        }
    }

    /**
     * Returns the filter's {@code unless} conditions, plus copies for the rewritten paths. Suppose that {@code
     * /sync/api} is exempt from the login and is rewritten to {@code /api}. The access check after the rewrite must
     * then exempt {@code /api} too.
     */
    private List<ConditionMatcher> exceptionsAfter(List<PrefixRewrite> rewrites) {
        Stream<ConditionMatcher> moved = rewrites.stream()
                .filter(PrefixRewrite::ofAllPaths)
                .flatMap(rewrite -> written.unless.stream()
                        .map(exception -> exception.withPaths(
                                path -> rewrite.filter().underEachPrefix(path).allMatch(exception::fitsPath)
                                        ? rewrite.filter().replacePrefix(path)
                                        : null)));
        return Stream.concat(written.unless.stream(), moved.filter(Objects::nonNull))
                .toList();
    }

    /**
     * Extends this filter to rewritten paths. For example, if a protected {@code /a/admin} is rewritten to {@code
     * /admin}, both are protected. A rewrite to {@code /} is skipped, to avoid restricting the whole application.
     */
    private void addRuleAfter(RewriteFilter rewrite) {
        ConditionMatcher when = written.when.withPaths(path -> {
            String rewritten = rewrite.replacePrefix(path);
            return "".equals(rewritten) ? null : rewritten;
        });
        if (when != null) {
            Stream<ConditionMatcher> moved =
                    written.unless.stream().map(exception -> exception.withPaths(rewrite::replacePrefix));
            forDestination.add(new Rule(
                    when,
                    Stream.concat(written.unless.stream(), moved.filter(Objects::nonNull))
                            .toList()));
        }
    }

    RequestFilter wrapped() {
        return filter;
    }

    @Override
    public String name() {
        return filter.name();
    }

    @Override
    public boolean readsPath() {
        return readsPath || filter.readsPath();
    }

    @Override
    public boolean needsNormalPath(RequestPath path) {
        if (written.when.dependsOnReading(path)
                || written.unless.stream().anyMatch(exception -> exception.dependsOnReading(path))) {
            return true;
        }
        return written.when.fitsPath(path.decoded()) && PathMatchingFilter.needsNormalPath(filter, path);
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        RequestFilter action = evaluate(request).action;
        if (action == null && filter instanceof HeadersFilter headers) {
            headers.removeForgedUser(request.requestEdits());
        }
        return action == null ? null : action.apply(request);
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        Verdict verdict = evaluate(request);
        request.explain(verdict::toString);
        return verdict.action == null ? null : verdict.action.preview(request);
    }

    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        RequestFilter action = decidesAccess ? evaluate(request).action : null;
        return action == null ? null : action.review(request);
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        if (isAppliedTo(request)) {
            filter.prepareResponse(request);
        }
    }

    /** Returns whether the filter's conditions match the original request, before any rewrite. */
    boolean isAppliedTo(FilteredRequest request) {
        return evaluate(request).equals(applies);
    }

    /**
     * Rechecks the conditions against the final path, so that a rewrite cannot bypass a login or limit.
     *
     * @param destination the path that will be served
     * @return the protective filter to run, or null if none applies
     */
    @Nullable
    RequestFilter forDestination(ConditionResults results, RequestPath destination) {
        // There is a rule for each rewrite, but the rules differ only in their paths. Test everything else just once,
        // because it can require a scan of the whole request.
        Predicate<ConditionMatcher> matches =
                condition -> results.matchesApartFromPath(condition) && condition.fitsSuffix(destination);
        if (!matches.test(written.when)) {
            return null;
        }
        Map<Condition, Verdict> exemptions = exemptions(results.request().head(), matches);
        RequestFilter found = null;
        for (Rule rule : forDestination) {
            Verdict verdict = evaluatePath(rule, exemptions, destination);
            if (verdict.equals(preflight)) {
                found = verdict.action;
            } else if (verdict.action != null) {
                return verdict.action;
            }
        }
        return found;
    }

    /**
     * Evaluates the conditions for a request that the proxy itself makes, such as a health check. Returns the wrapped
     * filter if they match, and null otherwise.
     */
    @Nullable
    RequestFilter forOwnRequest(RequestHead head, InetAddress client) {
        return evaluate(head, ClientChain.of(client), false, head.path()).equals(applies) ? filter : null;
    }

    /**
     * Evaluates the conditions for a non-HTTP connection. Returns the wrapped filter if they match, or null otherwise.
     */
    @Nullable
    RequestFilter forConnection(InetAddress client, String host) {
        return written.when.fitsConnection(client, host)
                        && written.unless.stream().noneMatch(exception -> exception.fitsConnection(client, host))
                ? filter
                : null;
    }

    /** Returns the wrapped filter, or null if the conditions exclude all requests for the host. */
    @Nullable
    RequestFilter forHost(String host) {
        return written.when.fitsHost(host)
                        && written.unless.stream().noneMatch(exception -> exception.fitsAllRequests(host))
                ? filter
                : null;
    }

    private Verdict evaluate(FilteredRequest request) {
        RequestHead head = request.head();
        return evaluate(head, request.clientChain(), request.trusted(), readsPath ? head.path() : RequestPath.ROOT);
    }

    private Verdict evaluate(RequestHead head, ClientChain client, boolean trusted, RequestPath path) {
        String mismatch = written.when.mismatch(head, client, trusted, path);
        return mismatch != null
                ? new Verdict(null, mismatch)
                : evaluatePath(
                        written,
                        exemptions(head, exception -> exception.mismatch(head, client, trusted, path) == null),
                        path);
    }

    /**
     * Returns the verdict of each {@code unless} condition that matches if its paths do. Conditions that fail for another
     * reason, such as the HTTP method, are omitted.
     */
    private Map<Condition, Verdict> exemptions(RequestHead head, Predicate<ConditionMatcher> matches) {
        if (written.unless.isEmpty()) {
            return Map.of();
        }
        Map<Condition, Verdict> exemptions = new IdentityHashMap<>(written.unless.size());
        for (int i = 0; i < written.unless.size(); i++) {
            ConditionMatcher exception = written.unless.get(i);
            if (!matches.test(exception)) {
                continue;
            }
            if (!decidesAccess || !head.methodIs("OPTIONS") || !exception.excludesGet()) {
                exemptions.putIfAbsent(exception.condition(), new Verdict(null, i));
            } else if (Preflight.canRestrict(head)) {
                exemptions.put(exception.condition(), preflight);
            }
        }
        return exemptions;
    }

    /** Tests the paths of a rule against each way of decoding the request's path. */
    private Verdict evaluatePath(Rule rule, Map<Condition, Verdict> candidates, RequestPath path) {
        @Nullable Verdict[] exemptions = new Verdict[rule.unless.size()];
        int reach = rule.when.reach(path);
        for (int i = 0; i < exemptions.length; i++) {
            ConditionMatcher exception = rule.unless.get(i);
            exemptions[i] = candidates.get(exception.condition());
            if (exemptions[i] != null) {
                reach = Math.max(reach, exception.reach(path));
            }
        }
        boolean aliasFits = rule.when.fitsAlias(path, reach);
        Verdict verdict = evaluate(rule, exemptions, path.decoded(), aliasFits);
        return path.anyReading(
                        reach, reading -> evaluate(rule, exemptions, reading, aliasFits).action != verdict.action)
                ? undecided
                : verdict;
    }

    private Verdict evaluate(Rule rule, @Nullable Verdict[] exemptions, String reading, boolean aliasFits) {
        String mismatch = aliasFits ? null : rule.when.mismatch(reading);
        if (mismatch != null) {
            return new Verdict(null, mismatch);
        }
        Verdict verdict = applies;
        for (int i = 0; i < exemptions.length && verdict.action != null; i++) {
            Verdict exemption = exemptions[i];
            if (exemption != null && rule.unless.get(i).fitsPath(reading)) {
                verdict = exemption;
            }
        }
        return verdict;
    }
}
