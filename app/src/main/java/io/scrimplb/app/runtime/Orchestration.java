package io.scrimplb.app.runtime;

import io.scrimplb.app.admin.Access;
import io.scrimplb.app.admin.Reply;
import io.scrimplb.app.admin.Resource;
import io.scrimplb.app.condition.MemberConditions;
import io.scrimplb.app.config.ScrimpConfig;
import io.scrimplb.app.fleet.AdminStatus;
import io.scrimplb.app.health.SharedHealthChecks;
import io.scrimplb.app.metrics.Metrics;
import io.scrimplb.app.orchestrator.Agent;
import io.scrimplb.app.orchestrator.Orchestrator;
import io.scrimplb.app.orchestrator.Surroundings;
import io.scrimplb.app.registry.Problem;
import io.scrimplb.app.state.StateDirectory;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a load balancer in the orchestrator. Loads nothing of it unless it is configured, or until an orchestrator sends a note.
 * Thread-safe.
 */
final class Orchestration implements MembershipEvents, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Orchestration.class);
    private static final String TOPICS = "orchestrator-";
    private static final String PATH = "/api/v1/orchestrator";

    private final ScrimpConfig config;
    private final TrafficCounters traffic;
    private final MemberConditions conditions;
    private final SharedHealthChecks checks;
    private final Readiness readiness;
    private final EntryPoints entries;
    private final FleetMonitor fleet;
    private final Supplier<AdminStatus> status;
    /** Null before the start and after the end. */
    private @Nullable Membership cluster;

    private @Nullable Agent agent;
    private String self = "";
    private volatile @Nullable Orchestrator orchestrator;

    Orchestration(
            ScrimpConfig config,
            TrafficCounters traffic,
            MemberConditions conditions,
            SharedHealthChecks checks,
            Readiness readiness,
            EntryPoints entries,
            FleetMonitor fleet,
            Supplier<AdminStatus> status) {
        this.config = config;
        this.traffic = traffic;
        this.conditions = conditions;
        this.checks = checks;
        this.readiness = readiness;
        this.entries = entries;
        this.fleet = fleet;
        this.status = status;
    }

    synchronized void start(Membership joined, Metrics metrics) throws StartException {
        cluster = joined;
        if (config.loadBalancer().orchestrator().isPresent()) {
            try {
                begin(joined, joined.view().self().id());
            } catch (IOException e) {
                throw new StartException(StartException.Kind.FAILED, "orchestrator: " + e.getMessage());
            }
            metrics.orchestrator(() -> Objects.requireNonNull(orchestrator).figures());
        }
    }

    private void begin(Membership joined, String id) throws IOException {
        self = id;
        Orchestrator made = new Orchestrator(config, id, surroundings(joined), agent(joined));
        orchestrator = made;
        made.start();
    }

    /** A load balancer that moves to another address is a new member. Its orchestrator begins anew, as after a restart. */
    @Override
    public synchronized void viewChanged(ClusterView view) {
        Orchestrator before = orchestrator;
        if (cluster != null && before != null && !view.self().id().equals(self)) {
            before.close();
            try {
                begin(cluster, view.self().id());
            } catch (IOException e) {
                log.error("the orchestrator has stopped: {}", e.getMessage());
            }
        }
    }

    private Surroundings surroundings(Membership joined) {
        StateDirectory state =
                new StateDirectory(ConfigMapper.state(config.loadBalancer().tls()));
        return new Surroundings(joined, status, conditions, entries::leaveOutOfDns, checks::follow, fleet::tell, state);
    }

    private Agent agent(Membership joined) {
        if (agent == null) {
            agent = new Agent(
                    surroundings(joined),
                    traffic,
                    config.loadBalancer().dns().handOut(),
                    () -> readiness.notReady().isEmpty(),
                    Lifecycle::terminate);
        }
        return agent;
    }

    @Override
    public synchronized void noted(Member from, String topic, String content) {
        if (topic.startsWith(TOPICS) && cluster != null) {
            agent(cluster).noted(from, topic, content);
            if (orchestrator != null) {
                orchestrator.noted(from, topic, content);
            }
        }
    }

    List<Problem> problems() {
        Orchestrator running = orchestrator;
        return running == null ? List.of() : running.problems();
    }

    List<Resource> resources() {
        return List.of(
                new Resource("GET", PATH, Access.READ, request -> show()),
                new Resource("POST", PATH + "/forget", Access.OPERATE, request -> forget()));
    }

    private Reply show() {
        Orchestrator running = orchestrator;
        return running == null
                ? Reply.text(404, "this load balancer runs no orchestrator")
                : Reply.json(200, running.status().getBytes(StandardCharsets.UTF_8));
    }

    private Reply forget() {
        Orchestrator running = orchestrator;
        return running != null && running.forgetAbsent()
                ? Reply.text(202, "the master forgets the load balancers that are away")
                : Reply.text(409, "this load balancer is not the master; GET " + PATH + " names it");
    }

    @Override
    public synchronized void close() {
        cluster = null;
        if (orchestrator != null) {
            orchestrator.close();
        }
    }
}
