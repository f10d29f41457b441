package io.scrimplb.app.main.cli;

import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.demo.Demo;
import io.scrimplb.app.main.runtime.LoadBalancerProcess;
import io.scrimplb.app.main.runtime.SignalLoop;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.RoleRunner;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.platform.cluster.ClusterBootstrap;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.QueuedStream;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.handover.RunningProcess;
import io.scrimplb.app.platform.process.handover.ServiceManager;
import io.scrimplb.app.platform.process.jvm.MemorySaver;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.jgroups.JGroupsMembership;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** Runs a role in this process until a signal ends it. */
final class DefaultRoleRunner implements RoleRunner {
    private static final int SUMMARY_COLUMNS = 60;

    private final PrintWriter out;

    DefaultRoleRunner(PrintWriter out) {
        this.out = out;
    }

    @Override
    public void prepare() {
        QueuedStream.install();
        NativeLibraries.chooseDirectory();
    }

    @Override
    public int runLoadBalancer(LoadedConfig config, boolean replaces) throws StartException {
        Path state = config.config().loadBalancer().tls().statePath();
        if (!replaces && !config.onlyOrchestrator() && RunningProcess.isServing(new StateDirectory(state))) {
            throw new CommandFailure(
                    ExitCode.PORT,
                    "a load balancer is already running with the state directory " + state + "; "
                            + (Installation.CURRENT == Installation.JAR
                                    ? "to replace it, repeat this command with --replace and with all the flags that it was started with"
                                    : "to change it, " + Installation.CURRENT.flagAdvice("FLAGS"))
                            + ". A second one needs its own state-dir");
        }
        var upgrade = new StateUpgrade(state, Role.LOAD_BALANCER);
        if (replaces) {
            upgrade.check();
        } else {
            upgrade.run();
        }
        boolean joins = ClusterBootstrap.mayChangeCluster(config.config());
        if (joins) {
            requireNoSharedSettings(state);
        }
        // Redeeming a new invitation can take any time, and clients must not hang meanwhile.
        Map<ListenAddress, List<Integer>> opened =
                replaces || config.onlyOrchestrator() || joins ? Map.of() : ListenDefaults.openEarly(config.config());
        MemorySaver.start(
                Role.LOAD_BALANCER, config.config().loadBalancer().limits().memory());
        return run(
                config,
                Role.LOAD_BALANCER,
                upgrade,
                (complete, signals) ->
                        LoadBalancerProcess.run(complete, replaces, opened, signals, this::printSummary));
    }

    private void printSummary(ControlStatus status) {
        if (!Main.interactive()) {
            return;
        }
        String ports = status.listeners().stream()
                .filter(ListenerStatus::bound)
                .map(listener -> listener.name() + " (" + listener.protocol() + ")")
                .collect(Collectors.joining(", "));
        String names = status.registry().applications().stream()
                .map(ApplicationStatus::name)
                .collect(Collectors.joining(", "));
        out.println("The load balancer is running. Press Ctrl-C to stop it.");
        out.println("  Ports:         " + (ports.isEmpty() ? "none yet" : ports));
        out.println("  Applications:  " + (names.isEmpty() ? "none yet" : TextTable.cut(names, SUMMARY_COLUMNS)));
        out.println(
                names.isEmpty()
                        ? "Next, add one in another terminal:  scrimp add blog=3000,blog.example.com"
                        : "Next, check their ports, DNS and certificates in another terminal:  scrimp doctor");
    }

    @Override
    public int runBackend(LoadedConfig config) throws StartException {
        var upgrade = new StateUpgrade(config.config().loadBalancer().tls().statePath(), Role.BACKEND);
        upgrade.run();
        MemorySaver.start(Role.BACKEND, OptionalLong.empty());
        return run(config, Role.BACKEND, upgrade, (complete, signals) -> {
            Backend backend = Backend.start(
                    complete, Optional.of(complete.config().loadBalancer().tls().statePath()));
            ServiceManager.notifyReady(System.getenv());
            signals.await(backend);
        });
    }

    @Override
    public int runDemo() throws StartException {
        Main.logOnlyWarnings();
        prepare();
        return run(signals -> signals.await(Demo.start(out)));
    }

    private static int run(LoadedConfig config, Role role, StateUpgrade upgrade, Member member) throws StartException {
        JGroupsMembership.prepare();
        upgrade.markIfNew();
        // This call may wait for a load balancer. Make it before installing our signal handlers, so that Ctrl-C can
        // interrupt the wait.
        LoadedConfig complete = ClusterBootstrap.complete(config, role);
        return run(signals -> member.run(complete, signals));
    }

    private static int run(Run role) throws StartException {
        // Install the handlers first, because a signal may arrive during startup.
        SignalLoop signals = SignalLoop.install();
        role.run(signals);
        return ExitCode.OK;
    }

    /**
     * A load balancer that joins another cluster keeps its applications but leaves its shared configuration behind. Many
     * kinds of settings can restrict access, so none of them may be dropped without the operator's decision.
     */
    private static void requireNoSharedSettings(Path state) throws StartException {
        Path directory = state.resolve(StateDirectory.SHARED_CONFIGURATION);
        if (!Files.exists(directory)) {
            return;
        }
        try (var files = new EmbeddedFiles(new StateDirectory(state))) {
            Configuration shared = files.current();
            var defaults = new DocumentKey(DocumentSchema.DEFAULTS, DocumentSchema.APPLICATIONS);
            List<String> settings = shared.documents().keySet().stream()
                    .filter(key -> key.kind().equals(DocumentSchema.APPLICATIONS) || key.equals(defaults))
                    .filter(key -> !shared.content(key).orElse("{}").equals("{}"))
                    .map(DocumentKey::toString)
                    .toList();
            if (!settings.isEmpty()) {
                throw new StartException(
                        StartException.Kind.CONFIGURATION,
                        "the invitation was not used, because joining another cluster would drop the settings and"
                                + " access rules in " + String.join(", ", settings) + "; copy those that you need"
                                + " into the applications' own definitions, then delete these documents or rename "
                                + directory + ", and join again");
            }
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    "the invitation was not used, because " + directory + " cannot be read: " + IoErrorText.text(e));
        }
    }

    @FunctionalInterface
    private interface Run {
        void run(SignalLoop signals) throws StartException;
    }

    @FunctionalInterface
    private interface Member {
        void run(LoadedConfig config, SignalLoop signals) throws StartException;
    }
}
