package io.scrimplb.app.platform.api;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import java.util.ArrayList;
import java.util.List;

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
        config.values().stream()
                .filter(value ->
                        value.path().equals("acme.dns-hook") && !(value.origin() instanceof ValueOrigin.Default))
                .forEach(hook ->
                        warnings.add("The program of acme.dns-hook is not copied. The new load balancer needs its own "
                                + hook.text()));
        return warnings;
    }
}
