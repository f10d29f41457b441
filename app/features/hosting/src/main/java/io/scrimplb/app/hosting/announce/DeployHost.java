package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.deploy.ApplicationHost;
import io.scrimplb.app.hosting.deploy.Overlay;
import io.scrimplb.app.hosting.deploy.Service;
import io.scrimplb.app.hosting.deploy.SystemdUnit;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.proxy.check.CheckResult;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Provides the operations needed to deploy an application or put it to sleep. These include changing the announcement,
 * asking load balancers to queue requests, and running health checks. Thread-safe.
 */
final class DeployHost implements ApplicationHost {
    private final OfferedApplications offered;
    private final Announcer announcer;
    private final ApplicationAddresses addresses;
    private final LocalApplications local;

    DeployHost(
            OfferedApplications offered, Announcer announcer, ApplicationAddresses addresses, LocalApplications local) {
        this.offered = offered;
        this.announcer = announcer;
        this.addresses = addresses;
        this.local = local;
    }

    @Override
    public Map<String, List<Application>> defined() {
        return offered.defined();
    }

    @Override
    public List<String> sourcesOf(String application) {
        return announcer.origins(application).stream()
                .map(ValueOrigin::toString)
                .toList();
    }

    @Override
    public Optional<Service> containers(String application) {
        return announcer
                .source(application)
                .flatMap(source -> source.containers(application))
                .or(() -> offered.namedContainers(application));
    }

    @Override
    public Optional<LabelledContainers> labelled(String application) {
        return announcer.source(application).flatMap(source -> source.labelled(application));
    }

    /** Returns an application's systemd unit, which labels cannot set, or else its containers. */
    @Override
    public Optional<Service> service(String application, SleepConfig sleep) {
        return sleep.unit().<Service>map(SystemdUnit::new).or(() -> containers(application));
    }

    @Override
    public void use(Overlay overlay) {
        if (offered.use(overlay)) {
            announcer.announce();
        }
    }

    @Override
    public Optional<Application> resolved(Application endpoint) {
        return offered.resolved(endpoint);
    }

    @Override
    public void hold(Map<String, HoldMode> modes, Set<String> failedToStart) {
        Set<String> held = modes.entrySet().stream()
                .filter(mode -> mode.getValue().holds())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        announcer.checks().hold(held);
        // A missing Unix socket is normal for an application that we stopped on purpose, so suppress the warning. After
        // a failed start, keep the warning as a clue to the cause.
        local.hold(held.stream().filter(name -> !failedToStart.contains(name)).collect(Collectors.toSet()));
        ConditionReports conditions = announcer.drains().reports();
        // An application that has just started may still be listed as failing. Refresh the list before telling the load
        // balancers to resume sending requests.
        conditions.setFailing(local.failing());
        conditions.hold(modes, failedToStart);
    }

    @Override
    public Optional<String> drainReminder(String application) {
        return announcer.drains().reports().drainReminder(application);
    }

    @Override
    public FleetUsage usage(String application) {
        return announcer.drains().tracker().usage(application);
    }

    @Override
    public CompletableFuture<CheckResult> check(Application endpoint, boolean strict) {
        return check(endpoint, addresses.of(endpoint), strict);
    }

    /**
     * Runs a health check. If an address refuses the connection, the check moves on to the next address, just as a real
     * request would.
     */
    private CompletableFuture<CheckResult> check(Application endpoint, List<InetSocketAddress> places, boolean strict) {
        return announcer.checks().checkOnce(endpoint, places.get(0), strict).thenCompose(result -> {
            boolean absent = result.kind() == CheckResult.Kind.REFUSED || result.kind() == CheckResult.Kind.UNKNOWN;
            if (absent && places.size() > 1) {
                return check(endpoint, places.subList(1, places.size()), strict)
                        .thenApply(next -> next.kind() == CheckResult.Kind.UNKNOWN ? result : next);
            }
            if (result.kind() == CheckResult.Kind.PASSED) {
                announcer.listenAt(Map.of(endpoint, places.get(0)));
            }
            return CompletableFuture.completedFuture(result);
        });
    }
}
