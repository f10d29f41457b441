package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.LocalContent.Replacement;
import io.scrimplb.proxy.spec.LocalContent.Rewrites;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reports path rewrites up a tree of load balancers.
 *
 * <p>A parent that protects a page must know every URL that leads to the page. For example, if a child rewrites {@code
 * /shop} to {@code /}, then {@code /shop/admin} and {@code /admin} are the same page. So each child announces all
 * rewrites in its subtree, and the parent includes them in access checks.
 */
public final class ChildRewrites {
    /**
     * A child load balancer reports at most 30 path rewrites per application. If there are more, the parent cannot tell
     * where a URL leads. It then assumes that any URL may reach a protected page.
     */
    public static final int MAX_PREFIXES = 30;

    private ChildRewrites() {}

    /**
     * Describes an application's path rewrites to parent load balancers. The result covers this load balancer and all
     * load balancers below it.
     *
     * @param maxChars the maximum combined length of a rewrite's old and new prefix
     * @return at most {@link #MAX_PREFIXES} prefix replacements; empty if the application never changes a path
     */
    public static Optional<Rewrites> describe(UpstreamSpec application, int maxChars) {
        boolean rewritesPaths = application.filters().stream()
                .anyMatch(spec -> spec.unconditional() instanceof RewriteSpec rewrite
                        && !rewrite.path().isEmpty());
        boolean changesBelow = application.endpoints().stream()
                .flatMap(endpoint -> endpoint.content().stream())
                .anyMatch(LocalContent::mayChangePath);
        // No rewritten path can reach an endpoint, so there is nothing to report to the parent load balancer.
        if (!(rewritesPaths || changesBelow) || application.endpoints().isEmpty()) {
            return Optional.empty();
        }
        Rewrites below = below(application.filters(), application.endpoints());
        return Optional.of(limited(
                Stream.concat(replacements(application.filters()), below.replacements().stream()),
                below.complete(),
                maxChars));
    }

    /**
     * Returns the prefix rewrites of the child load balancers, plus their combinations with this proxy's rewrites. For
     * example, suppose that this proxy maps {@code /a} to {@code /b}, and a child maps {@code /b} to {@code /c}. The
     * result then maps both {@code /a} and {@code /b} to {@code /c}.
     */
    static Rewrites below(List<FilterSpec> filters, List<EndpointSpec> endpoints) {
        List<Replacement> all = new ArrayList<>();
        boolean complete = true;
        for (EndpointSpec endpoint : endpoints) {
            LocalContent content = endpoint.content().orElse(null);
            if (content != null && endpoint.child().isPresent() && content.mayChangePath()) {
                content.rewrites().ifPresent(rewrites -> all.addAll(rewrites.replacements()));
                complete &= content.rewrites().filter(Rewrites::complete).isPresent();
            }
        }
        return withCombinations(filters, limited(all.stream(), complete, Integer.MAX_VALUE));
    }

    /** Adds to the rewrites of children their combinations with the rewrites in {@code filters}. */
    static Rewrites withCombinations(List<FilterSpec> filters, Rewrites announced) {
        Stream<Replacement> combined = replacements(filters)
                .flatMap(first -> announced.replacements().stream().flatMap(next -> combine(first, next)));
        return limited(
                Stream.concat(announced.replacements().stream(), combined), announced.complete(), Integer.MAX_VALUE);
    }

    private static Stream<Replacement> replacements(List<FilterSpec> filters) {
        return filters.stream().flatMap(spec -> {
            boolean ofSomePaths = spec instanceof ConditionalSpec conditional
                    && conditional.when().readsPath();
            return spec.unconditional() instanceof RewriteSpec rewrite && rewrite.replacesPrefix()
                    ? rewrite.prefixes().stream().map(prefix -> new Replacement(prefix, rewrite.path(), !ofSomePaths))
                    : Stream.empty();
        });
    }

    /**
     * Composes two prefix rewrites into one. Returns an empty stream if the second rewrite can never match the output
     * of the first.
     */
    private static Stream<Replacement> combine(Replacement first, Replacement next) {
        String produced = RequestPath.bare(first.to());
        String expected = RequestPath.bare(next.from());
        if (RequestPath.isWithin(expected, produced, false)) {
            String rest = expected.substring(produced.length());
            return Stream.of(new Replacement(append(first.from(), rest), next.to(), false));
        }
        if (RequestPath.isWithin(produced, expected, false)) {
            String rest = produced.substring(expected.length());
            return Stream.of(new Replacement(first.from(), append(next.to(), rest), false));
        }
        return Stream.empty();
    }

    private static String append(String prefix, String rest) {
        return rest.isEmpty() ? prefix : RequestPath.bare(prefix) + rest;
    }

    /**
     * Drops the replacements that exceed the limits on length or number. If any are dropped, the result is marked as
     * incomplete.
     */
    private static Rewrites limited(Stream<Replacement> replacements, boolean complete, int maxChars) {
        List<Replacement> all = replacements.distinct().limit(MAX_PREFIXES + 1).toList();
        List<Replacement> kept = all.stream()
                .filter(replacement ->
                        replacement.from().length() + replacement.to().length() <= maxChars)
                .limit(MAX_PREFIXES)
                .toList();
        return new Rewrites(kept, complete && kept.size() == all.size());
    }

    /**
     * Compiles the prefix rewrites reported by child load balancers, so that conditional filters can treat them like
     * local rewrites.
     *
     * @throws IllegalArgumentException if a path is invalid
     */
    static List<ConditionalFilter.PrefixRewrite> compile(Rewrites below) {
        List<ConditionalFilter.PrefixRewrite> rewrites = new ArrayList<>();
        Map<String, List<String>> prefixesByTarget = new LinkedHashMap<>();
        for (Replacement replacement : below.replacements()) {
            if (replacement.ofAllPaths()) {
                prefixesByTarget
                        .computeIfAbsent(replacement.to(), target -> new ArrayList<>())
                        .add(replacement.from());
            } else {
                rewrites.add(rewrite(List.of(replacement.from()), replacement.to(), false));
            }
        }
        prefixesByTarget.forEach((target, prefixes) -> rewrites.add(rewrite(prefixes, target, true)));
        return rewrites;
    }

    private static ConditionalFilter.PrefixRewrite rewrite(List<String> prefixes, String target, boolean ofAllPaths) {
        return new ConditionalFilter.PrefixRewrite(
                new RewriteFilter(new RewriteSpec(prefixes, false, target, "")), ofAllPaths);
    }
}
