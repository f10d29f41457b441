package io.scrimplb.app.platform.api;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Names what an invited load balancer does not get from the others, because it describes a machine. */
final class InvitationWarnings {

    private InvitationWarnings() {}

    static List<String> forLoadBalancer(LoadedConfig config) {
        List<String> warnings = new ArrayList<>();
        config.clusterSettings()
                .proxies()
                .forEach((key, value) ->
                        warnings.add("Each load balancer has its own " + key + ". If the same proxies are in front of"
                                + " the new one, put this into its configuration file: \"" + key + "\": " + value));
        List<String> files = files(config).distinct().toList();
        if (!files.isEmpty()) {
            warnings.add("Address lists and programs stay on their machine. The new load balancer needs its own "
                    + String.join(", ", files));
        }
        return warnings;
    }

    private static Stream<String> files(LoadedConfig config) {
        LoadBalancerConfig settings = config.config().loadBalancer();
        Stream<String> lists = Stream.concat(
                        Stream.of(Application.named("defaults")
                                .withSettings(settings.defaults().withoutOverrides())),
                        settings.staticBackends().stream())
                .flatMap(application -> application.listFiles().stream());
        Stream<String> hook = config.values().stream()
                .filter(value ->
                        value.path().equals("acme.dns-hook") && !(value.origin() instanceof ValueOrigin.Default))
                .map(EffectiveValue::text);
        return Stream.concat(lists, hook);
    }
}
