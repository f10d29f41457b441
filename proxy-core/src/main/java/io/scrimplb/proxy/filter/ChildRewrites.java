package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The {@linkplain LocalContent#substitutes substitutes} of a child in a tree of load balancers. {@link LocalContent#QUESTION} says that
 * some requests end up at another path, so that a parent has to ask. Each further entry describes the replacement of one prefix, in the form
 * {@code all?/old?/new} or {@code some?/old?/new}. The conditions of a parent follow these as they follow its own rewrites. The entry
 * {@code incomplete} says that some replacements did not fit into the announcement.
 */
public final class ChildRewrites {
    /** Number of replaced prefixes that a parent follows for one application. With more, it cannot protect single paths. */
    public static final int MAX_PREFIXES = 30;

    private static final String OF_ALL_PATHS = "all";
    private static final String OF_SOME_PATHS = "some";
    private static final String INCOMPLETE = "incomplete";

    /** No configured path contains it. */
    private static final String SEPARATOR = "?";

    private ChildRewrites() {}

    /** The replacement of one prefix. Both paths are written as in the configuration. */
    private record Replacement(boolean ofAllPaths, String from, String to) {
        String entry() {
            return String.join(SEPARATOR, ofAllPaths ? OF_ALL_PATHS : OF_SOME_PATHS, from, to);
        }

        /** The effect of this replacement followed by one at a lower level; empty if no path passes through both. */
        Stream<Replacement> followedBy(Replacement next) {
            String produced = RequestPath.bare(to);
            String expected = RequestPath.bare(next.from);
            if (RequestPath.isWithin(expected, produced, false)) {
                String rest = expected.substring(produced.length());
                return Stream.of(new Replacement(false, append(from, rest), next.to));
            }
            return RequestPath.isWithin(produced, expected, false)
                    ? Stream.of(new Replacement(false, from, append(next.to, produced.substring(expected.length()))))
                    : Stream.empty();
        }

        private static String append(String prefix, String rest) {
            return rest.isEmpty() ? prefix : RequestPath.bare(prefix) + rest;
        }
    }

    /**
     * What a child announces for an application, including the levels below it.
     *
     * @param maxChars length of the longest entry that can be announced
     * @return at most {@link #MAX_PREFIXES} + 2 entries; empty if no request can end up at another path
     */
    public static List<String> describe(UpstreamSpec application, int maxChars) {
        boolean needsQuestion = application.filters().stream()
                .anyMatch(spec -> spec.unconditional() instanceof RewriteSpec rewrite
                        && !rewrite.path().isEmpty());
        List<String> ofChildren = new ArrayList<>();
        for (EndpointSpec endpoint : application.endpoints()) {
            List<String> below =
                    endpoint.content().map(LocalContent::substitutes).orElse(List.of());
            needsQuestion |= !below.isEmpty();
            ofChildren.addAll(endpoint.child().isPresent() ? below : List.of());
        }
        // Without an endpoint, the child answers all requests itself.
        if (!needsQuestion || application.endpoints().isEmpty()) {
            return List.of();
        }
        List<Replacement> own = upToLimit(replacements(application.filters()));
        List<Replacement> all = upToLimit(Stream.concat(own.stream(), replacementsBelow(own, ofChildren).stream()));
        List<String> fitting = all.stream()
                .map(Replacement::entry)
                .filter(entry -> entry.length() <= maxChars)
                .limit(MAX_PREFIXES)
                .toList();
        List<String> entries = new ArrayList<>(List.of(LocalContent.QUESTION));
        entries.addAll(fitting);
        if (fitting.size() < all.size() || ofChildren.contains(INCOMPLETE)) {
            entries.add(INCOMPLETE);
        }
        return entries;
    }

    private static Stream<Replacement> replacements(List<FilterSpec> filters) {
        return filters.stream().flatMap(spec -> {
            boolean ofSomePaths = spec instanceof ConditionalSpec conditional
                    && conditional.when().readsPath();
            return spec.unconditional() instanceof RewriteSpec rewrite
                            && !rewrite.whole()
                            && !rewrite.path().isEmpty()
                    ? rewrite.prefixes().stream().map(prefix -> new Replacement(!ofSomePaths, prefix, rewrite.path()))
                    : Stream.empty();
        });
    }

    /** The replacements that children have announced, and their combinations with those of this level. */
    private static List<Replacement> replacementsBelow(List<Replacement> own, List<String> ofChildren) {
        List<Replacement> announced = upToLimit(ofChildren.stream()
                .map(entry -> entry.split("[" + SEPARATOR + "]"))
                .filter(parts -> parts.length == 3)
                .map(parts -> new Replacement(parts[0].equals(OF_ALL_PATHS), parts[1], parts[2])));
        Stream<Replacement> combined =
                own.stream().flatMap(first -> announced.stream().flatMap(first::followedBy));
        return upToLimit(Stream.concat(announced.stream(), combined));
    }

    /** Keeps one more than the limit, so that the caller notices a surplus. */
    private static List<Replacement> upToLimit(Stream<Replacement> replacements) {
        return replacements.distinct().limit(MAX_PREFIXES + 1).toList();
    }

    /**
     * Reads the substitutes of children.
     *
     * @param filters those of the parent, whose rewrites come before the rewrites of the children
     * @param mustBeComplete whether a filter protects single paths, and so has to follow every rewrite
     * @throws IllegalArgumentException if a path is not valid, or if the result must be complete and is not
     */
    static List<ConditionalFilter.PrefixRewrite> read(
            List<FilterSpec> filters, List<String> substitutes, boolean mustBeComplete) {
        List<Replacement> below = replacementsBelow(replacements(filters).toList(), substitutes);
        if (mustBeComplete && (below.size() > MAX_PREFIXES || substitutes.contains(INCOMPLETE))) {
            throw new IllegalArgumentException(
                    "the load balancers below this one rewrite more than " + MAX_PREFIXES
                            + " prefixes, or very long ones; protect the paths next to the application, or split the application");
        }
        List<ConditionalFilter.PrefixRewrite> rewrites = new ArrayList<>();
        Map<String, List<String>> prefixesByTarget = new LinkedHashMap<>();
        for (Replacement each : below) {
            if (each.ofAllPaths) {
                prefixesByTarget
                        .computeIfAbsent(each.to, target -> new ArrayList<>())
                        .add(each.from);
            } else {
                rewrites.add(rewrite(List.of(each.from), each.to, false));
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
