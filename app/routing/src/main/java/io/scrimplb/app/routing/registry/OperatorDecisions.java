package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * An immutable snapshot of the overrides that operators have set, such as drains and maintenance mode.
 *
 * @param members maps each member's unique name to its state. Enabled members are omitted
 * @param now the time of the snapshot, used to tell whether maintenance has ended
 */
record OperatorDecisions(SharedConfig shared, Map<String, AdminState> members, Instant now) {

    static OperatorDecisions of(SharedConfig shared, Sources sources, Instant now) {
        Map<String, AdminState> members = new HashMap<>();
        if (!shared.members().isEmpty()) {
            sources.members().forEach(known -> {
                AdminState state = shared.member(known.name(), known.handle());
                if (state != AdminState.ENABLED) {
                    members.put(known.handle(), state);
                }
            });
        }
        return new OperatorDecisions(shared, Map.copyOf(members), now);
    }

    AdminState state(String application, Offer offer, InetSocketAddress endpoint) {
        return decision(application, endpoint).state().or(members.getOrDefault(offer.source(), AdminState.ENABLED));
    }

    int weight(String application, Offer offer, InetSocketAddress endpoint) {
        return decision(application, endpoint).weight().orElse(offer.terms().weight());
    }

    private EndpointOverride decision(String application, InetSocketAddress endpoint) {
        SharedConfig.ApplicationOverride decision = shared.application(application);
        // Format the address only if the application has endpoint overrides. Few do, and this may run for thousands of
        // endpoints.
        return decision.endpoints().isEmpty() ? EndpointOverride.NONE : decision.endpoint(AddressText.of(endpoint));
    }

    /** Returns an application's current maintenance, if any. */
    Optional<MaintenanceSpec> maintenance(String application) {
        return shared.application(application).maintenance(now);
    }

    /** Returns the next time at which a maintenance period expires. */
    Optional<Instant> maintenanceEnd() {
        return shared.applications().values().stream()
                .flatMap(application -> application.maintenance().flatMap(MaintenanceSpec::until).stream())
                .filter(now::isBefore)
                .min(Comparator.naturalOrder());
    }
}
