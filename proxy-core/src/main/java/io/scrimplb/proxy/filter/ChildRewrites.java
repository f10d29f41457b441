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
 * Tells a parent in a tree of load balancers which path prefixes are rewritten below it.
 *
 * <p>Suppose that a parent protects {@code /shop/admin}, and its child rewrites {@code /shop} to {@code /}. The protected page is then
 * {@code /admin} of the application, and the parent has to protect every other way to that page too. So each child announces the
 * replacements of its own level and of the levels below it, and the parent treats them like its own rewrites.
 */
public final class ChildRewrites {
    /** Number of replaced prefixes that a parent follows for one application. With more, it cannot protect single paths. */
    public static final int MAX_PREFIXES = 30;

    private ChildRewrites() {}

    /**
     * Returns what a child announces to its parents about an application.
     *
     * @param maxChars the most characters that the two paths of a replacement may have together
     * @return at most {@link #MAX_PREFIXES} replacements; empty if no request can end up at another path
     */
    public static Optional<Rewrites> describe(UpstreamSpec application, int maxChars) {
        boolean rewritesPaths = application.filters().stream()
                .anyMatch(spec -> spec.unconditional() instanceof RewriteSpec rewrite
                        && !rewrite.path().isEmpty());
        boolean changesBelow = application.endpoints().stream()
                .flatMap(endpoint -> endpoint.content().stream())
                .anyMatch(LocalContent::mayChangePath);
        // Without an endpoint, the child answers all requests itself.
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
     * Returns the replacements that the children among the endpoints have announced, and the result of applying each of them after a
     * rewrite of this level.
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
        Rewrites announced = limited(all.stream(), complete, Integer.MAX_VALUE);
        Stream<Replacement> combined = replacements(filters)
                .flatMap(first -> announced.replacements().stream().flatMap(next -> combine(first, next)));
        return limited(
                Stream.concat(announced.replacements().stream(), combined), announced.complete(), Integer.MAX_VALUE);
    }

    private static Stream<Replacement> replacements(List<FilterSpec> filters) {
        return filters.stream().flatMap(spec -> {
            boolean ofSomePaths = spec instanceof ConditionalSpec conditional
                    && conditional.when().readsPath();
            return spec.unconditional() instanceof RewriteSpec rewrite
                            && !rewrite.whole()
                            && !rewrite.path().isEmpty()
                    ? rewrite.prefixes().stream().map(prefix -> new Replacement(prefix, rewrite.path(), !ofSomePaths))
                    : Stream.empty();
        });
    }

    /** The effect of one replacement followed by another at a lower level; empty if no path passes through both. */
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

    /** Keeps the replacements that are within the limits. The result is incomplete if any is dropped. */
    private static Rewrites limited(Stream<Replacement> replacements, boolean complete, int maxChars) {
        List<Replacement> all = replacements.distinct().limit(MAX_PREFIXES + 1).toList();
        List<Replacement> kept = all.stream()
                .filter(each -> each.from().length() + each.to().length() <= maxChars)
                .limit(MAX_PREFIXES)
                .toList();
        return new Rewrites(kept, complete && kept.size() == all.size());
    }

    /**
     * Converts replacements to the form in which conditions follow them.
     *
     * @throws IllegalArgumentException if a path is not valid
     */
    static List<ConditionalFilter.PrefixRewrite> compile(Rewrites below) {
        List<ConditionalFilter.PrefixRewrite> rewrites = new ArrayList<>();
        Map<String, List<String>> prefixesByTarget = new LinkedHashMap<>();
        for (Replacement each : below.replacements()) {
            if (each.ofAllPaths()) {
                prefixesByTarget
                        .computeIfAbsent(each.to(), target -> new ArrayList<>())
                        .add(each.from());
            } else {
                rewrites.add(rewrite(List.of(each.from()), each.to(), false));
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
