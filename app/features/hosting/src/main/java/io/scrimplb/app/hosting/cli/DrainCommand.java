package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.scrimplb.app.hosting.api.DeployResources;
import io.scrimplb.app.hosting.api.DrainResources;
import io.scrimplb.app.hosting.api.DrainResources.Progress;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Implements {@code scrimp drain}, which takes applications out of service. */
public final class DrainCommand {
    private static final long POLL_MILLIS = 100;
    /** How long to wait for the load balancers to respond. */
    private static final Duration ANSWER = Duration.ofSeconds(5);

    /** The fields of {@code /api/v1/status} that say which members offer an application. */
    private record Offers(List<Application> applications) {
        record Application(String name, List<Endpoint> endpoints) {}

        record Endpoint(String member) {}
    }

    private final CommandContext context;

    public DrainCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "drain",
                "Takes applications out of service, so that they can stop without losing requests.\nThe load"
                        + " balancers send no new requests to the applications of this machine. On a load balancer,"
                        + " use --backend to drain another machine. To restart an application, use 'scrimp deploy'.",
                "",
                "Example:  scrimp drain blog --wait",
                "          scrimp drain blog --undo",
                "          scrimp drain --backend web-1 --wait   (on a load balancer)",
                "",
                "Exit code 0 means success; with --wait, no request is in flight any more.",
                "1 means that the wait timed out (timeouts.drain, 30s by default),",
                "or that the backend or a load balancer did not respond (even one that has",
                "dropped out of the cluster). WebSockets and other streams are waited for only",
                "with --wait-for-streams.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<Optional<String>> backend = CommandSpecs.option(
                spec,
                "NAME",
                "Backend to drain, as shown by 'scrimp status'. Requires a load balancer on this machine."
                        + " The backend stays drained, even across restarts, until you use --undo",
                "--backend");
        Supplier<Optional<String>> application = CommandSpecs.optionalArgument(
                spec, "APP", "Application to drain. Default: all applications on the machine");
        BooleanSupplier wait = CommandSpecs.flag(spec, "Waits until no request is in flight", "--wait");
        BooleanSupplier streams = CommandSpecs.flag(
                spec, "Like --wait, but also waits for WebSockets and other streams to close", "--wait-for-streams");
        BooleanSupplier undo = CommandSpecs.flag(
                spec,
                "Puts the applications back into service. Until then, they stay drained even across restarts",
                "--undo");
        return CommandSpecs.setAction(spec, () -> {
            boolean withStreams = streams.getAsBoolean();
            boolean waiting = wait.getAsBoolean() || withStreams;
            boolean undoing = undo.getAsBoolean();
            if (waiting && undoing) {
                throw new ParameterException(spec.commandLine(), "use either --wait or --undo");
            }
            Optional<String> name = application.get();
            LoadedConfig loaded = context.locate(flags);
            Optional<AdminClient> local = backend.get().isEmpty() ? localProcess(loaded, name) : Optional.empty();
            if (local.isPresent()) {
                Progress progress = change(local.get(), name, undoing);
                String what = name.orElse("all applications");
                if (waiting) {
                    Duration limit = loaded.config().backend().drain();
                    context.out().println(drained(what, awaitDrained(local.get(), progress, name, limit, withStreams)));
                } else {
                    context.out().println((undoing ? "in service again: " : "draining: ") + what);
                }
                if (!undoing) {
                    context.printHint(
                            "If no other machine serves the application, clients get 503 until you repeat this"
                                    + " command with --undo. To restart without downtime, use 'scrimp deploy APP -- COMMAND'.");
                }
                return ExitCode.OK;
            }
            ProcessApi loadBalancer = ProcessApi.of(loaded, Role.LOAD_BALANCER);
            String member = backend.get().orElseGet(() -> onlyBackend(loadBalancer, name.orElseThrow()));
            OperatorDrain drain = new OperatorDrain(loadBalancer, context.out(), member, name);
            drain.apply(undoing);
            context.noteSavedOutsideFiles();
            if (waiting) {
                drain.await(loaded.config().loadBalancer().timeouts().drain(), withStreams);
            }
            return ExitCode.OK;
        });
    }

    private static Progress change(AdminClient process, Optional<String> name, boolean undo) {
        String query = name.map(application -> "?app=" + ProcessApi.encoded(application))
                .orElse("");
        return ask(process, () -> process.post((undo ? DrainResources.UNDRAIN : DrainResources.DRAIN) + query));
    }

    static String drained(String what, int streams) {
        return "drained: " + what
                + (streams == 0
                        ? ""
                        : "; " + streams
                                + (streams == 1
                                        ? " WebSocket, stream or UDP flow is"
                                        : " WebSockets, streams or UDP flows are")
                                + " still open");
    }

    /**
     * Finds the local process that hosts the applications to drain, trying the backend first. Returns empty if the
     * application runs on another machine. In that case, the caller must drain it through the load balancer.
     */
    private static Optional<AdminClient> localProcess(LoadedConfig loaded, Optional<String> name) {
        ProcessSearch backends = ProcessSearch.of(loaded, Role.BACKEND);
        Optional<AdminClient> backend = backends.one();
        if (backend.filter(client -> name.isEmpty() || has(client, name)).isPresent()) {
            return backend;
        }
        Optional<AdminClient> loadBalancer =
                ProcessSearch.of(loaded, Role.LOAD_BALANCER).one();
        if (loadBalancer.filter(client -> has(client, name)).isPresent()) {
            return loadBalancer;
        }
        if (name.isPresent()
                && loadBalancer
                        .flatMap(client -> new ProcessApi(client).find("/api/v1/load-balancers"))
                        .isPresent()) {
            return Optional.empty();
        }
        // No process has the application. Return the backend anyway: it will reject the command with an error that
        // lists the valid application names.
        return Optional.of(backend.orElseThrow(() -> noBackend(backends.places())));
    }

    /** Returns whether the process hosts the named application, or any application if {@code name} is empty. */
    private static boolean has(AdminClient process, Optional<String> name) {
        return new ProcessApi(process)
                .find(DeployResources.DEPLOYS, DeployResources.Listing.class)
                .map(DeployResources.Listing::applications)
                .filter(own -> name.map(own::contains).orElse(!own.isEmpty()))
                .isPresent();
    }

    /**
     * Returns the only backend that offers the application. Fails if there are several, because draining all of them is
     * most likely a mistake.
     */
    private static String onlyBackend(ProcessApi loadBalancer, String name) {
        Set<String> members = new TreeSet<>();
        for (Offers.Application application :
                loadBalancer.get("/api/v1/status", Offers.class).applications()) {
            if (application.name().equals(name)) {
                application.endpoints().forEach(endpoint -> members.add(endpoint.member()));
            }
        }
        if (members.size() != 1) {
            throw new CommandFailure(
                    members.isEmpty()
                            ? "no machine offers " + UntrustedText.printable(name)
                                    + "; 'scrimp status' lists the applications"
                            : name + " runs on " + String.join(", ", members) + "; select one with --backend");
        }
        return members.iterator().next();
    }

    /**
     * Polls the backend until the load balancers report no requests in flight.
     *
     * @param limit how long to wait before failing
     * @param withStreams whether to also wait for long-lived streams, such as WebSockets
     * @return the number of long-lived streams that are still open
     */
    private static int awaitDrained(
            AdminClient backend, Progress first, Optional<String> name, Duration limit, boolean withStreams)
            throws InterruptedException {
        long start = System.nanoTime();
        Progress status = first;
        while (true) {
            List<String> left = new ArrayList<>();
            int open = 0;
            for (Map.Entry<String, Integer> count : status.inFlight().entrySet()) {
                if (name.isEmpty() || name.get().equals(count.getKey())) {
                    int lasting = withStreams ? 0 : status.streams().getOrDefault(count.getKey(), 0);
                    open += lasting;
                    if (count.getValue() > lasting) {
                        left.add(count.getValue() - lasting + " to " + count.getKey());
                    }
                }
            }
            boolean answered =
                    status.unanswered().isEmpty() && !status.loadBalancers().isEmpty();
            if (answered && left.isEmpty() && status.unreachable().isEmpty()) {
                return open;
            }
            Duration passed = Duration.ofNanos(System.nanoTime() - start);
            if (passed.compareTo(limit) >= 0 || (!answered && passed.compareTo(ANSWER) >= 0)) {
                throw new CommandFailure(
                        answered && !left.isEmpty()
                                ? "timed out with requests or connections still in flight: " + String.join(", ", left)
                                : unanswered(status));
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            status = ask(backend, () -> backend.get(DrainResources.DRAIN));
        }
    }

    /**
     * Returns the error message for a drain that cannot be confirmed.
     *
     * @param names the load balancers that are unreachable
     */
    static String unreachable(List<String> names) {
        return "cannot confirm the drain, because unreachable load balancers may still be sending requests: "
                + String.join(", ", names)
                + "; try again later. If a load balancer has been removed permanently, send DELETE to"
                + " /api/v1/load-balancers/NAME on a remaining load balancer";
    }

    private static String unanswered(Progress status) {
        if (!status.unreachable().isEmpty()) {
            return unreachable(status.unreachable());
        }
        List<String> names = status.unanswered();
        return names.isEmpty()
                ? "the backend is not connected to any load balancer, so requests may still be in flight"
                : "no response from " + String.join(", ", names) + ", so requests may still be in flight";
    }

    private static Progress ask(AdminClient backend, ProcessApi.Question question) {
        try {
            return ProcessApi.bind(backend.requireOk(question.ask()).json(), Progress.class);
        } catch (JsonProcessingException e) {
            throw new CommandFailure(backend.address() + " is not a backend, or runs a different version");
        } catch (IOException e) {
            throw noBackend(backend.address() + " (" + IoErrorText.text(e) + ")");
        }
    }

    private static CommandFailure noBackend(String places) {
        return new CommandFailure("no backend responds at " + places + "; " + ProcessSearch.ADVICE
                + ". On a load balancer, specify the backend with --backend");
    }
}
