package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.ConditionalSpec;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a filter to the requests that match the {@code when} and none of the {@code unless} conditions of its {@link
 * ConditionalSpec}.
 *
 * <p>A request's <em>destination</em> is the path that is actually served, such as a rewritten path or an index file.
 * If the filter protects content, its conditions are also evaluated for the destination. Otherwise a client could reach
 * protected content through a public path.
 */
final class ConditionalFilter implements RequestFilter {
    /**
     * Rejects a request with an ambiguous path. Used when the decision to run the filter would depend on how the
     * application interprets the path.
     */
    private static final RequestFilter REFUSAL = request -> RequestPath.AMBIGUOUS;

    private final RequestFilter filter;
    private final boolean readsPath;
    private final boolean decidesAccess;

    private final Verdict applies;
    private final Verdict undecided = new Verdict(REFUSAL, "the path is ambiguous");
    private final Verdict preflight = new Verdict(Preflight.FILTER, "skipped for this OPTIONS request");

    /** The conditions as configured, which apply to the path that the client sends. */
    private final Rule written;

    /**
     * The conditions that are evaluated against the path that is actually served, for example after a rewrite. The
     * filter applies if any of these rules matches that path.
     */
    private final List<Rule> forDestination = new ArrayList<>(1);

    private record Rule(ConditionMatcher when, List<ConditionMatcher> unless) {}

    /**
     * The result of evaluating the conditions for a request.
     *
     * @param action the filter to run, or null if the filter is skipped
     * @param reason an explanation for {@code scrimp explain}. For a skipped filter, this is either the {@code when}
     *     key that failed to match, or the {@code Integer} index of the {@code unless} condition that matched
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
     * A path prefix rewrite of the application to which this filter belongs.
     *
     * @param ofAllPaths false if the rewrite has a {@code when} condition that limits it to certain paths
     */
    record PrefixRewrite(RewriteFilter filter, boolean ofAllPaths) {}

    ConditionalFilter(ConditionalSpec spec, RequestFilter filter, List<PrefixRewrite> rewrites) {
        boolean protects = spec.protection() != Protection.NONE;
        this.written = new Rule(
                new ConditionMatcher(
                        spec.when(), protects ? ConditionMatcher.Reading.BROAD : ConditionMatcher.Reading.LITERAL),
                spec.unless().stream()
                        .map(condition -> new ConditionMatcher(condition, ConditionMatcher.Reading.NARROW))
                        .toList());
        this.filter = filter;
        this.applies = new Verdict(filter, "its condition matches");
        this.readsPath = written.when.readsPath() || written.unless.stream().anyMatch(ConditionMatcher::readsPath);
        this.decidesAccess = spec.filter().protection() == Protection.ACCESS;
        if (protects) {
            forDestination.add(new Rule(written.when, exceptionsAfter(rewrites)));
        }
        // A restriction on a path must also cover the path to which it is rewritten. Header filters are not extended in
        // this way: a header may grant a privilege, so it must be set only on the configured paths.
        if (spec.filter().protection() != Protection.NONE) {
            rewrites.forEach(rewrite -> addRuleAfter(rewrite.filter()));
        }
    }

    /**
     * Returns the {@code unless} conditions to use for rewritten paths. For example, if a rewrite strips {@code /sync}
     * from all of an application's paths, an exemption for {@code /sync/api} also exempts {@code /api}. A rewrite that
     * applies only to some paths does not extend exemptions, because it could map an exempt path to a protected path.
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
     * Adds a rule that also protects the rewritten form of each protected path. For example, if {@code /a/admin} is
     * protected and is rewritten to {@code /admin}, every other way to reach {@code /admin} becomes protected too.
     *
     * <p>A path that is rewritten to {@code /} is left out, because its rule would cover the whole application.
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
    public @Nullable LocalReply apply(FilteredRequest request) {
        RequestFilter action = judge(ParsedRequest.of(request)).action;
        return action == null ? null : action.apply(request);
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        Verdict verdict = judge(ParsedRequest.of(request));
        ParsedRequest.of(request).explain(verdict::toString);
        return verdict.action == null ? null : verdict.action.preview(request);
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        if (isAppliedTo(ParsedRequest.of(request))) {
            filter.prepareResponse(request);
        }
    }

    /** Returns whether the filter's conditions match the original request, before any rewrite. */
    boolean isAppliedTo(ParsedRequest request) {
        return judge(request).equals(applies);
    }

    /**
     * Evaluates the conditions against {@code destination}, the path that will actually be served, for example after a
     * rewrite. Returns the filter to run, or null if none is needed. Only protective filters, such as logins and
     * limits, are evaluated in this way; for all others the result is null.
     */
    @Nullable
    RequestFilter forDestination(ParsedRequest request, RequestPath destination) {
        RequestFilter found = null;
        for (Rule rule : forDestination) {
            Verdict verdict = judge(rule, request.head(), request.client(), request.trusted(), destination);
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
        return judge(written, head, client, false, head.path()).equals(applies) ? filter : null;
    }

    /** Returns the wrapped filter if it applies to a connection that is not parsed as HTTP, or else null. */
    @Nullable
    RequestFilter forConnection(InetAddress client, String host) {
        return written.when.fitsConnection(client, host)
                        && written.unless.stream().noneMatch(exception -> exception.fitsConnection(client, host))
                ? filter
                : null;
    }

    /** Returns the wrapped filter if it may apply to some requests for a host, or else null. */
    @Nullable
    RequestFilter forHost(String host) {
        return written.when.fitsHost(host)
                        && written.unless.stream().noneMatch(exception -> exception.fitsAllRequests(host))
                ? filter
                : null;
    }

    private Verdict judge(ParsedRequest request) {
        RequestHead head = request.head();
        return judge(written, head, request.client(), request.trusted(), readsPath ? head.path() : RequestPath.ROOT);
    }

    private Verdict judge(Rule rule, RequestHead head, InetAddress client, boolean trusted, RequestPath path) {
        String mismatch = rule.when.mismatch(head, client, trusted, path);
        if (mismatch != null) {
            return new Verdict(null, mismatch);
        }
        // Check everything except the paths of each "unless" condition first, because that does not depend on how the
        // path is interpreted. Store null if the condition fails, and otherwise the verdict to use if its paths match
        // too.
        @Nullable Verdict[] exemptions = new Verdict[rule.unless.size()];
        int reach = rule.when.reach(path);
        for (int i = 0; i < exemptions.length; i++) {
            ConditionMatcher exception = rule.unless.get(i);
            if (exception.mismatch(head, client, trusted, path) != null) {
                continue;
            }
            reach = Math.max(reach, exception.reach(path));
            if (!decidesAccess || !head.methodIs("OPTIONS") || !exception.excludesGet()) {
                exemptions[i] = new Verdict(null, i);
            } else if (Preflight.canRestrict(head)) {
                exemptions[i] = preflight;
            }
        }
        boolean aliasFits = rule.when.fitsAlias(path, reach);
        Verdict verdict = judge(rule, exemptions, path.decoded(), aliasFits);
        return path.anyReading(reach, reading -> judge(rule, exemptions, reading, aliasFits).action != verdict.action)
                ? undecided
                : verdict;
    }

    private Verdict judge(Rule rule, @Nullable Verdict[] exemptions, String reading, boolean aliasFits) {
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
