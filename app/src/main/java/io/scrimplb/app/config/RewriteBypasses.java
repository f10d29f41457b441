package io.scrimplb.app.config;

import io.scrimplb.app.config.schema.Values;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Finds paths by which a {@code rewrite} leads around a filter. Conditions see the path of the client, and not the rewritten one. */
final class RewriteBypasses {
    /** All paths here have no slash at the end, so the root is empty. */
    private record Mapping(String outside, String inside) {}

    /** An application with more rewritten or protected paths is not checked, because the time grows with their product. */
    private static final int MAX_PATHS = 64;

    private RewriteBypasses() {}

    /** One line for each protected path that clients also reach by another one. */
    static List<String> of(Values application) {
        List<String> routes = ApplicationSchema.paths(application);
        List<Mapping> mappings = new ArrayList<>();
        List<String> closed = new ArrayList<>();
        for (Values entry : application.need(SettingsSchema.OWN_FILTERS)) {
            for (FilterSpec filter : FilterSchema.filters(entry)) {
                if (filter.unconditional() instanceof RewriteSpec rewrite
                        && !rewrite.whole()
                        && !rewrite.path().isEmpty()) {
                    rewrite.orWith(routes).prefixes().stream()
                            .sorted(Comparator.comparingInt(String::length).reversed())
                            .forEach(prefix -> mappings.add(new Mapping(bare(prefix), bare(rewrite.path()))));
                } else if (filter instanceof ConditionalSpec some
                        && some.protection() == FilterSpec.Protection.ACCESS) {
                    Stream.concat(some.when().paths().stream(), some.when().exactPaths().stream())
                            .forEach(path -> closed.add(bare(path)));
                }
            }
        }
        if (mappings.isEmpty() || mappings.size() > MAX_PATHS || closed.size() > MAX_PATHS) {
            return List.of();
        }
        return closed.stream()
                .distinct()
                .flatMap(path -> aliases(rewritten(path, mappings), mappings)
                        .filter(alias -> routes.stream().anyMatch(route -> isWithin(alias, bare(route))))
                        .filter(alias -> closed.stream().noneMatch(other -> isWithin(alias, other)))
                        .limit(1)
                        .map(alias -> "clients get around the filter for " + path + " by " + alias
                                + ", because a condition sees the path before the rewrite; add that path to its when"))
                .toList();
    }

    private static String rewritten(String path, List<Mapping> mappings) {
        return mappings.stream()
                .filter(one -> isWithin(path, one.outside()))
                .findFirst()
                .map(one -> one.inside() + path.substring(one.outside().length()))
                .orElse(path);
    }

    /** The paths that the application gets as this one. A rewrite that names it is meant to open it. */
    private static Stream<String> aliases(String inside, List<Mapping> mappings) {
        return Stream.concat(Stream.of(new Mapping("", "")), mappings.stream())
                .filter(one -> inside.startsWith(one.inside() + "/"))
                .map(one -> one.outside() + inside.substring(one.inside().length()))
                .filter(alias -> rewritten(alias, mappings).equals(inside));
    }

    private static boolean isWithin(String path, String prefix) {
        return path.startsWith(prefix) && (path.length() == prefix.length() || path.charAt(prefix.length()) == '/');
    }

    private static String bare(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }
}
