package io.scrimplb.app.fleet.orchestrator;

import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.fleet.orchestrator.scaling.Orchestrator;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorDelegate;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorFigures;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorTopics;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.feature.RunningRole;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and starts the orchestration classes only when they are needed. The {@link Orchestrator} starts if it is
 * configured. The {@link OrchestratorDelegate} starts on the first request from an orchestrator. Thread-safe.
 */
public final class OrchestratorFeature implements Feature {
    private static final Logger log = LoggerFactory.getLogger(OrchestratorFeature.class);
    private static final String PATH = "/api/v1/orchestrator";

    private final ScrimpConfig config;
    private final OrchestratorContext balancer;
    private final TrafficCounters traffic;
    private final BooleanSupplier ready;

    private final Metrics metrics;
    private final Worker worker = Worker.named("orchestrator-delegate");
    private boolean started;
    private String self = "";
    private @Nullable OrchestratorDelegate delegate;
    private volatile @Nullable Orchestrator orchestrator;

    /** @param ready whether this load balancer can serve clients */
    public OrchestratorFeature(
            ScrimpConfig config,
            OrchestratorContext balancer,
            TrafficCounters traffic,
            BooleanSupplier ready,
            Metrics metrics) {
        this.config = config;
        this.balancer = balancer;
        this.traffic = traffic;
        this.ready = ready;
        this.metrics = metrics;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(() -> orchestrator == null ? List.of() : orchestrator.problems());
        context.addResources(List.of(
                new Resource("GET", PATH, Access.READ, request -> show()),
                new Resource("POST", PATH + "/forget", Access.OPERATE, request -> forget())));
        List.of(OrchestratorTopics.LOAD_REQUEST, OrchestratorTopics.RETIRE)
                .forEach(topic -> balancer.peers().onDemand(topic, this::startAgent));
    }

    @Override
    public synchronized void start() throws StartException {
        started = true;
        if (config.loadBalancer().section(OrchestratorConfig.class).isPresent()) {
            startAgent();
            try {
                startOrchestrator(balancer.cluster().get().view().self().id());
            } catch (IOException e) {
                throw new StartException(StartException.Kind.FAILED, "orchestrator: " + e.getMessage());
            }

            OrchestratorFigures.register(
                    metrics, () -> Objects.requireNonNull(orchestrator).figures());
            balancer.peers().watch(worker, this::viewChanged);
        }
    }

    private synchronized void startAgent() {
        if (started && delegate == null) {
            delegate = new OrchestratorDelegate(
                    balancer, traffic, DnsConfig.of(config.loadBalancer()).handOut(), ready, RunningRole::terminate);
            delegate.start(worker);
        }
    }

    private void startOrchestrator(String id) throws IOException {
        self = id;
        orchestrator = new Orchestrator(config, self, balancer, Objects.requireNonNull(delegate));
        orchestrator.start();
    }

    /** Restarts the orchestrator if this load balancer has a new member ID, which happens when its address changes. */
    private synchronized void viewChanged(PeerView view) {
        if (started && orchestrator != null && !view.self().id().equals(self)) {
            orchestrator.close();
            try {
                startOrchestrator(view.self().id());
            } catch (IOException e) {
                log.error("the orchestrator has stopped: {}", e.getMessage());
            }
        }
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
                ? Reply.text(
                                202,
                                "the orchestrator no longer waits for absent load balancers or for machines that were"
                                        + " ordered earlier")
                        .withChange(Change.of(
                                Change.Kind.CONFIGURATION, "Absent load balancers and ordered machines", "forgotten"))
                : Reply.text(
                        409, "this load balancer is not the master orchestrator; GET " + PATH + " shows which one is");
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public synchronized void close() {
        started = false;
        worker.close();
        if (orchestrator != null) {
            orchestrator.close();
        }
    }
}
