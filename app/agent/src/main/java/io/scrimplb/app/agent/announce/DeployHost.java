package io.scrimplb.app.agent.announce;

import io.scrimplb.app.agent.deploy.ApplicationHost;
import io.scrimplb.app.agent.deploy.Overlay;
import io.scrimplb.app.agent.deploy.Service;
import io.scrimplb.app.agent.deploy.SystemdUnit;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.membership.Application;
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
 * Lets the code that deploys applications and stops idle ones act on this process: change what is announced, ask load
 * balancers to queue requests, and run health checks. Thread-safe.
 */
record DeployHost(
        OfferedApplications offered, Announcer announcer, ApplicationAddresses addresses, LocalApplications local)
        implements ApplicationHost, Service.Finder {
    @Override
    public Map<String, List<ApplicationDefinition>> defined() {
        return offered.defined();
    }

    @Override
    public boolean isInContainers(String application) {
        return containers(application).isPresent();
    }

    private Optional<Service> containers(String application) {
        return announcer.source(application).flatMap(source -> source.containers(application));
    }

    /**
     * Returns the service that stops and starts an application. A containerized application can only control its own
     * containers, never a systemd unit.
     */
    @Override
    public Optional<Service> of(String application, SleepConfig sleep) {
        return containers(application).or(() -> sleep.unit().map(SystemdUnit::new));
    }

    @Override
    public void use(Overlay overlay) {
        if (offered.use(overlay)) {
            announcer.announce();
        }
    }

    @Override
    public Optional<Application> resolved(ApplicationDefinition endpoint) {
        return offered.resolved(endpoint);
    }

    @Override
    public void hold(Map<String, HoldMode> modes, Set<String> failedToStart) {
        Set<String> held = modes.entrySet().stream()
                .filter(mode -> mode.getValue().holds())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        announcer.checks().hold(held);
        // Suppress the "missing Unix socket" problem for applications that were stopped on purpose. Keep it for those
        // that failed to start, because it may explain the failure.
        local.hold(held.stream().filter(name -> !failedToStart.contains(name)).collect(Collectors.toSet()));
        ConditionReports conditions = announcer.drains().reports();
        // Refresh the list of failing endpoints before the load balancers are told to resume sending requests.
        // Otherwise, an application that has just started could be reported as failing because its socket was missing
        // earlier.
        conditions.failing(local.failing());
        conditions.hold(modes, failedToStart);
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
     * Runs a health check against the first address in {@code places} that does not refuse the connection. Real
     * requests choose among the addresses in the same way.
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
