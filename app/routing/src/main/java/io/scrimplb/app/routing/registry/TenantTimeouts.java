package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.TimeoutSpec;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Keeps the timeouts that a tenant sets within the operator's maximum, because a request that waits holds memory. */
final class TenantTimeouts {

    private TenantTimeouts() {}

    /**
     * The timeouts that an application gets.
     *
     * @param decisive the offer whose settings hold
     * @param findings gets a line if a timeout is shortened
     */
    static EndpointTimeouts allowed(
            String application, Offer decisive, RegistryPolicy policy, List<ProblemFinder.Finding> findings) {
        EndpointTimeouts wanted = of(decisive.terms().settings());
        if (decisive.rights().unlimited() || wanted.equals(EndpointTimeouts.NONE)) {
            return wanted;
        }
        TimeoutSpec usual = policy.forwarding().timeouts();
        Duration maximum = policy.forwarding().tenantMaximum();
        EndpointTimeouts limited = new EndpointTimeouts(
                limit(wanted.connect(), usual.connect(), maximum),
                limit(wanted.firstByte(), usual.firstByte(), maximum),
                limit(wanted.tunnelIdle(), usual.tunnelIdle(), maximum));
        // What the operator sets for this application replaces the tenant's timeouts, and has no limit.
        if (limited.equals(wanted)
                || wanted.equals(of(policy.claims().defaults().of(application, null, refusal -> {})))) {
            return wanted;
        }
        findings.add(new ProblemFinder.Finding(
                Subject.application(application),
                decisive.source() + " sets timeouts beyond timeouts.tenant-maximum of this load balancer ("
                        + maximum.toSeconds() + " s); the longest allowed ones are used: shorten them there",
                decisive.source()));
        return limited;
    }

    private static EndpointTimeouts of(Optional<ApplicationSettings> settings) {
        return settings.map(all -> all.health().timeouts()).orElse(EndpointTimeouts.NONE);
    }

    private static Optional<Duration> limit(Optional<Duration> wanted, Duration usual, Duration maximum) {
        Duration longest = Collections.max(List.of(usual, maximum));
        return wanted.map(timeout -> timeout.compareTo(longest) > 0 ? longest : timeout);
    }
}
