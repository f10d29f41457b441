package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The {@linkplain LocalContent#substitutes substitutes} of a child in a tree of load balancers. {@link LocalContent#QUESTION} says that
 * some requests end up at another path, so that a parent has to ask. Each further entry describes the replacement of one prefix, in the form
 * {@code all?/old?/new} or {@code some?/old?/new}. The conditions of a parent follow these as they follow its own rewrites.
 */
public final class ChildRewrites {
    /** Number of replaced prefixes that a parent follows for one application. With more, it cannot protect single paths. */
    public static final int MAX_PREFIXES = 30;

    private static final String OF_ALL_PATHS = "all";
    private static final String OF_SOME_PATHS = "some";

    /** No configured path contains it. */
    private static final String SEPARATOR = "?";

    private ChildRewrites() {}

    /** What a child announces for an application, including the levels below it. Empty if no request can end up at another path. */
    public static List<String> describe(UpstreamSpec application) {
        Set<String> entries = new LinkedHashSet<>();
        for (FilterSpec spec : application.filters()) {
            if (spec.unconditional() instanceof RewriteSpec rewrite
                    && !rewrite.path().isEmpty()) {
                entries.add(LocalContent.QUESTION);
                String scope = spec instanceof ConditionalSpec conditional
                                && conditional.when().readsPath()
                        ? OF_SOME_PATHS
                        : OF_ALL_PATHS;
                if (!rewrite.whole()) {
                    rewrite.prefixes()
                            .forEach(prefix -> entries.add(String.join(SEPARATOR, scope, prefix, rewrite.path())));
                }
            }
        }
        for (EndpointSpec endpoint : application.endpoints()) {
            List<String> below =
                    endpoint.content().map(LocalContent::substitutes).orElse(List.of());
            if (!below.isEmpty()) {
                entries.add(LocalContent.QUESTION);
                entries.addAll(endpoint.child().isPresent() ? below : List.of());
            }
        }
        // Without an endpoint, the child answers all requests itself.
        return application.endpoints().isEmpty() ? List.of() : List.copyOf(entries);
    }

    /**
     * Reads the substitutes of children.
     *
     * @param mustBeComplete whether a filter protects single paths, and so has to follow every rewrite
     * @throws IllegalArgumentException if a path is not valid, or if the result must be complete and there are too many prefixes
     */
    static List<ConditionalFilter.PrefixRewrite> read(List<String> substitutes, boolean mustBeComplete) {
        List<String[]> entries = substitutes.stream()
                .map(entry -> entry.split("[" + SEPARATOR + "]"))
                .filter(parts -> parts.length == 3)
                .limit(MAX_PREFIXES + 1)
                .toList();
        if (mustBeComplete && entries.size() > MAX_PREFIXES) {
            throw new IllegalArgumentException("the load balancers below this one rewrite more than " + MAX_PREFIXES
                    + " prefixes; protect the paths next to the application, or split the application");
        }
        List<ConditionalFilter.PrefixRewrite> rewrites = new ArrayList<>();
        Map<String, List<String>> prefixesByTarget = new LinkedHashMap<>();
        for (String[] entry : entries) {
            if (entry[0].equals(OF_ALL_PATHS)) {
                prefixesByTarget
                        .computeIfAbsent(entry[2], target -> new ArrayList<>())
                        .add(entry[1]);
            } else {
                rewrites.add(rewrite(List.of(entry[1]), entry[2], false));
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
