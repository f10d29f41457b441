package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.deploy.SwitchDeploy.Kind;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Brings this machine in line with a load balancer on which a canary was promoted or rolled back. Not thread-safe. */
final class CanaryDecisions {
    /**
     * A promotion or rollback to a target runs as a deploy with these parameters. It only switches to a release that is
     * already running, so short timeouts are enough.
     */
    static final DeployRequest REQUEST = new DeployRequest(
            Optional.empty(),
            Optional.empty(),
            OptionalInt.empty(),
            Duration.ofSeconds(5),
            Duration.ofSeconds(10),
            false);

    private static final Logger log = LoggerFactory.getLogger(CanaryDecisions.class);

    private final ApplicationHost host;
    private final DeployRecords records;
    private final Sleepers sleepers;

    CanaryDecisions(ApplicationHost host, DeployRecords records, Sleepers sleepers) {
        this.host = host;
        this.records = records;
        this.sleepers = sleepers;
    }

    /** Returns the deploy that withdraws the release that is no longer needed, or empty if nothing has been decided. */
    Optional<Deploy> deployFor(List<Application> defined, long nowNanos) {
        String name = defined.get(0).name();
        if (ContainerRoles.hasCanary(defined)) {
            return wasPromoted(name, ContainerRoles.canaryVersion(defined), ContainerRoles.currentVersion(defined))
                    .flatMap(won ->
                            forContainers(name, won ? ContainerAction.PROMOTE : ContainerAction.ROLL_BACK, nowNanos));
        }
        DeployRecord record = records.of(defined);
        return record.canary()
                .map(DeployRecord.Canary::release)
                .flatMap(canary -> wasPromoted(
                                name, canary.version(), record.current().version())
                        .map(won -> new SwitchDeploy(
                                host,
                                records,
                                defined,
                                won ? canary : record.current(),
                                REQUEST,
                                Kind.DECIDED,
                                nowNanos)));
    }

    private Optional<Deploy> forContainers(String name, ContainerAction action, long nowNanos) {
        try {
            return Optional.of(new ContainerDeploy(host, sleepers, name, action, DeployRequest.DEFAULT, nowNanos));
        } catch (DeployRefused gone) {
            log.debug("the canary of {} has just ended: {}", name, gone.getMessage());
            return Optional.empty();
        }
    }

    /** Returns empty if the load balancers have not decided. */
    private Optional<Boolean> wasPromoted(String name, String canaryVersion, String currentVersion) {
        FleetUsage usage = host.usage(name);
        String version = VersionChoice.text(name, canaryVersion);
        boolean lost =
                usage.remembers(version, VersionState.ROLLED_BACK) || usage.remembers(version, VersionState.REPLACED);
        String old = VersionChoice.text(name, currentVersion);
        boolean won = usage.remembers(version, VersionState.CURRENT)
                && (usage.remembers(old, VersionState.REPLACED) || usage.remembers(old, VersionState.ROLLED_BACK));
        return lost == won ? Optional.empty() : Optional.of(won);
    }
}
