package io.scrimplb.app.main.cli;

import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.RoleRunner;
import io.scrimplb.app.core.cluster.ClusterBootstrap;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.handover.ServiceManager;
import io.scrimplb.app.core.process.jvm.MemorySaver;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.demo.Demo;
import io.scrimplb.app.main.runtime.LoadBalancerProcess;
import io.scrimplb.app.main.runtime.SignalLoop;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.jgroups.JGroupsMembership;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.OptionalLong;

/** Runs a role in this process until a signal ends it. */
final class DefaultRoleRunner implements RoleRunner {
    private final PrintWriter out;

    DefaultRoleRunner(PrintWriter out) {
        this.out = out;
    }

    @Override
    public void prepare() {
        NativeLibraries.chooseDirectory();
        JGroupsMembership.prepare();
    }

    @Override
    public int runLoadBalancer(LoadedConfig config, boolean replaces) {
        MemorySaver.start(
                Role.LOAD_BALANCER, config.config().loadBalancer().limits().memory());
        return run(
                config,
                Role.LOAD_BALANCER,
                (complete, signals) -> LoadBalancerProcess.run(complete, replaces, signals));
    }

    @Override
    public int runBackend(LoadedConfig config) {
        MemorySaver.start(Role.BACKEND, OptionalLong.empty());
        return run(config, Role.BACKEND, (complete, signals) -> {
            Backend backend = Backend.start(complete, Optional.of(StateDirectory.usual()));
            ServiceManager.ready(System.getenv());
            signals.await(backend);
        });
    }

    @Override
    public int runDemo() {
        Main.logOnlyWarnings();
        NativeLibraries.chooseDirectory();
        return run(signals -> signals.await(Demo.start(out)));
    }

    private static int run(LoadedConfig config, Role role, Member member) {
        try {
            // This call may wait for a load balancer. Make it before installing our signal handlers, so that Ctrl-C can
            // interrupt the wait.
            LoadedConfig complete = ClusterBootstrap.complete(config, role);
            return run(signals -> member.run(complete, signals));
        } catch (StartException e) {
            throw CommandFailure.of(e);
        }
    }

    private static int run(Run role) {
        // Install the handlers first, because a signal may arrive during startup.
        SignalLoop signals = SignalLoop.install();
        try {
            role.run(signals);
            return ExitCode.OK;
        } catch (StartException e) {
            throw CommandFailure.of(e);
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
