package io.scrimplb.app.routing.registry;

import io.scrimplb.app.routing.rollout.OfferedVersion;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What follows from the offers of one application. It is kept until the application or its {@link Surroundings} change, so that a change
 * of one application does not repeat the work for all others. Each part is null until somebody needs it. The parts are immutable.
 */
final class Derived {

    /** What the parts of all applications depend on, besides the policy. */
    record Surroundings(
            Map<ListenPort, ListenerSpec> listeners,
            Set<String> suspected,
            Set<String> leaving,
            Map<String, AdminState> members,
            Optional<Instant> maintenanceEnd) {}

    /** @param findings about what the spec leaves out */
    record Upstream(UpstreamSpec spec, List<ProblemFinder.Finding> findings) {}

    /** Whether its versions were planned. That need not be repeated if it has none. */
    boolean planned;

    @Nullable
    List<OfferedVersion> versions;

    @Nullable
    Upstream upstream;

    @Nullable
    List<ProblemFinder.Finding> findings;

    @Nullable
    ApplicationStatus status;

    /** Belongs to {@link #status}; null if the application sets nothing. */
    RegistryStatus.@Nullable OwnSettings ownSettings;

    /** 0 until somebody needs it. */
    long bytes;

    Derived copy() {
        Derived copy = new Derived();

        copy.upstream = upstream;
        copy.findings = findings;
        return copy;
    }
}
