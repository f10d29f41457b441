package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.proxy.spec.ClientListSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the files of address lists in a load balancer's settings. Only their paths reach the others. Stateless. */
final class ListFiles {

    private ListFiles() {}

    /** Returns the files that only adopted settings name, each with the load balancer that has the setting. */
    static Map<String, String> adopted(LoadedConfig own, LoadedConfig merged) {
        Map<String, String> authors = new HashMap<>();
        for (SettingsLayer.Filter filter : filters(merged)) {
            ValueOrigin origin = Objects.requireNonNull(
                            filter.written().entries().get(filter.kind()))
                    .value()
                    .origin();
            if (origin instanceof ValueOrigin.Announced author) {
                ClientListSpec.files(filter.specs()).forEach(file -> authors.put(file, author.member()));
            }
        }
        files(filters(own)).forEach(authors::remove);
        return authors;
    }

    /** Returns what to tell the operator whose reload has added or changed filters that name files. */
    static Optional<String> warning(LoadedConfig before, LoadedConfig after) {
        List<SettingsLayer.Filter> added = new ArrayList<>(filters(after));
        added.removeAll(filters(before));
        List<String> files = files(added);
        return files.isEmpty()
                ? Optional.empty()
                : Optional.of("only the path of an address list is shared; copy " + String.join(", ", files)
                        + " to the other load balancers. Without the file, they answer 503 if it is in 'allow', and"
                        + " ignore it in 'deny'");
    }

    private static List<String> files(List<SettingsLayer.Filter> filters) {
        return filters.stream()
                .flatMap(filter -> ClientListSpec.files(filter.specs()).stream())
                .distinct()
                .toList();
    }

    private static List<SettingsLayer.Filter> filters(LoadedConfig config) {
        LoadBalancerConfig settings = config.config().loadBalancer();
        return Stream.concat(
                        Stream.of(settings.defaults().withoutOverrides()),
                        settings.staticBackends().stream()
                                .map(backend -> backend.options().settings()))
                .flatMap(layer -> layer.entries().stream())
                .flatMap(List::stream)
                .filter(filter -> !ClientListSpec.files(filter.specs()).isEmpty())
                .toList();
    }
}
