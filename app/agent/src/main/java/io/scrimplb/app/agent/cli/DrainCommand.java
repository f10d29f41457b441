package io.scrimplb.app.agent.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.scrimplb.app.core.cli.AdminClient;
import io.scrimplb.app.core.cli.AdminClient.Reply;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.cli.ProcessSearch;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;

/** {@code scrimp drain}. */
public final class DrainCommand implements Callable<Integer> {
    private static final long POLL_MILLIS = 100;
    /** Time for the load balancers to answer.  */
    private static final Duration ANSWER = Duration.ofSeconds(5);

    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;
    private final OptionSpec backend;
    private final PositionalParamSpec application;
    private final OptionSpec streams;
    private final OptionSpec wait;
    private final OptionSpec undo;
    private final OptionSpec dryRun;

    public DrainCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "drain",
                "Takes applications out of service, so that no request is lost when they stop.\nThe load balancers send"
                        + " no new requests to the applications of this machine. At a load balancer, --backend names"
                        + " another machine. To restart an application, use scrimp deploy.",
                this,
                "",
                "Example:  scrimp drain blog --wait",
                "          scrimp drain blog --undo",
                "          scrimp drain --backend web-1 --dry-run   (at a load balancer)",
                "          scrimp drain --backend web-1 --wait",
                "",
                "Exit code 0 means done: with --wait, no request is in flight. 1 means that",
                "the time is up (timeouts.drain of backend-config, 30s by default), or that the",
                "backend or a load balancer does not answer, also one that has dropped out of the",
                "cluster. WebSockets and other streams count only with --wait-for-streams.");
        this.flags = new ConfigFlags(spec).withProcessAddress();
        this.backend = OptionSpec.builder("--backend")
                .paramLabel("NAME")
                .type(String.class)
                .description("Backend to drain, as scrimp status shows it. Asks the load balancer of this machine. It"
                        + " stays drained until --undo, also if it restarts")
                .build();
        this.application = PositionalParamSpec.builder()
                .index("0")
                .arity("0..1")
                .paramLabel("APP")
                .type(String.class)
                .description("Only this application. Default: all of the machine")
                .build();
        this.streams = OptionSpec.builder("--wait-for-streams")
                .description("As --wait, and also until no WebSocket or other stream is open")
                .build();
        this.wait = OptionSpec.builder("--wait")
                .description("Waits until no request is in flight")
                .build();
        this.undo = OptionSpec.builder("--undo")
                .description("Puts the applications back into service. So does a restart of the backend")
                .build();
        this.dryRun = OptionSpec.builder("--dry-run")
                .description("With --backend: changes nothing, and says which applications would have no endpoint left")
                .build();
        spec.addOption(backend)
                .addPositional(application)
                .addOption(wait)
                .addOption(streams)
                .addOption(undo)
                .addOption(dryRun);
    }

    public CommandSpec spec() {
        return spec;
    }

    @Override
    public Integer call() throws Exception {
        boolean withStreams = streams.getValue() != null;
        boolean waiting = wait.getValue() != null || withStreams;
        boolean undoing = undo.getValue() != null;
        if (waiting && undoing) {
            throw new ParameterException(spec.commandLine(), "use either --wait or --undo");
        }
        boolean asking = dryRun.getValue() != null;
        if (asking && (waiting || backend.getValue() == null)) {
            throw new ParameterException(spec.commandLine(), "use --dry-run with --backend and without --wait");
        }
        Optional<String> name = Optional.ofNullable(application.getValue());
        LoadedConfig loaded = context.locate(flags);
        String remote = backend.getValue();
        AdminClient local = remote == null ? localProcess(loaded, name).orElse(null) : null;
        if (local == null) {
            ProcessApi loadBalancer = ProcessApi.of(loaded, Role.LOAD_BALANCER);
            OperatorDrain drain = new OperatorDrain(
                    loadBalancer,
                    context.out(),
                    remote == null ? onlyBackend(loadBalancer, name.orElseThrow()) : remote,
                    name,
                    asking);
            drain.apply(undoing);
            if (waiting) {
                drain.await(loaded.config().loadBalancer().timeouts().drain(), withStreams);
            }
            return ExitCode.OK;
        }

        String query = name.map(one -> "?app=" + URLEncoder.encode(one, StandardCharsets.UTF_8))
                .orElse("");
        JsonNode status = ask(local, () -> local.post((undoing ? "/api/v1/undrain" : "/api/v1/drain") + query));
        String what = name.orElse("all applications");
        if (undoing) {
            context.out().println("in service again: " + what);
        } else if (waiting) {
            int open =
                    awaitDrained(local, status, name, loaded.config().backend().drain(), withStreams);
            context.out().println(drained(what, open));
        } else {
            context.out().println("draining: " + what);
        }
        if (!undoing) {
            context.hint(
                    "Unless another machine serves it, clients get 503 until --undo. 'scrimp deploy APP -- COMMAND' restarts without that.");
        }
        return ExitCode.OK;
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

    /** The backend of this machine, or else its load balancer. Empty if that load balancer has the application from a backend elsewhere. */
    private static Optional<AdminClient> localProcess(LoadedConfig loaded, Optional<String> name) {
        ProcessSearch backends = ProcessSearch.of(loaded, Role.BACKEND);
        Optional<AdminClient> backend = backends.one();
        if (backend.filter(one -> name.isEmpty() || has(one, name)).isPresent()) {
            return backend;
        }
        Optional<AdminClient> loadBalancer =
                ProcessSearch.of(loaded, Role.LOAD_BALANCER).one();
        if (loadBalancer.filter(one -> has(one, name)).isPresent()) {
            return loadBalancer;
        }
        if (name.isPresent()
                && loadBalancer
                        .flatMap(one -> new ProcessApi(one).find("/api/v1/load-balancers"))
                        .isPresent()) {
            return Optional.empty();
        }
        // It says which applications it has.
        return Optional.of(backend.orElseThrow(() -> noBackend(backends.places())));
    }

    /** Whether a process has an application of its own: this one, or without a name any. */
    private static boolean has(AdminClient process, Optional<String> name) {
        for (JsonNode one : new ProcessApi(process)
                .find(DeployCommand.DEPLOYS)
                .orElse(MissingNode.getInstance())
                .path("applications")) {
            if (name.isEmpty() || name.get().equals(one.asText())) {
                return true;
            }
        }
        return false;
    }

    /** With several, a drain of all would most likely be a mistake. */
    private static String onlyBackend(ProcessApi loadBalancer, String name) {
        Set<String> members = new TreeSet<>();
        for (JsonNode one : loadBalancer.get("/api/v1/status").path("applications")) {
            if (one.path("name").asText().equals(name)) {
                one.path("endpoints")
                        .forEach(endpoint -> members.add(endpoint.path("member").asText()));
            }
        }
        if (members.size() != 1) {
            throw new CommandFailure(
                    ExitCode.FAILURE,
                    members.isEmpty()
                            ? "no machine offers " + QuotedText.printable(name)
                                    + "; scrimp status lists the applications"
                            : name + " runs on " + String.join(", ", members) + "; name one with --backend");
        }
        return members.iterator().next();
    }

    /** Returns the number of streams that are still open. */
    private static int awaitDrained(
            AdminClient backend, JsonNode first, Optional<String> name, Duration limit, boolean withStreams)
            throws InterruptedException {
        long start = System.nanoTime();
        JsonNode status = first;
        while (true) {
            List<String> left = new ArrayList<>();
            int open = 0;
            for (Map.Entry<String, JsonNode> count : status.path("in-flight").properties()) {
                if (name.isEmpty() || name.get().equals(count.getKey())) {
                    int lasting = withStreams
                            ? 0
                            : status.path("streams").path(count.getKey()).asInt();
                    open += lasting;
                    if (count.getValue().asInt() > lasting) {
                        left.add(count.getValue().asInt() - lasting + " to " + count.getKey());
                    }
                }
            }
            boolean answered = status.path("unanswered").isEmpty()
                    && !status.path("load-balancers").isEmpty();
            if (answered && left.isEmpty() && status.path("unreachable").isEmpty()) {
                return open;
            }
            Duration passed = Duration.ofNanos(System.nanoTime() - start);
            if (passed.compareTo(limit) >= 0 || (!answered && passed.compareTo(ANSWER) >= 0)) {
                throw new CommandFailure(
                        ExitCode.FAILURE,
                        answered && !left.isEmpty()
                                ? "the time is up, and requests or connections are still in flight: "
                                        + String.join(", ", left)
                                : unanswered(status));
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            status = ask(backend, () -> backend.get("/api/v1/drain"));
        }
    }

    /** Why a drain cannot be confirmed while these load balancers are missing, and what to do. */
    static String unreachable(JsonNode names) {
        List<String> all = new ArrayList<>();
        names.forEach(name -> all.add(name.asText()));
        return "cannot confirm the drain, because requests may still come from outside the cluster: "
                + String.join(", ", all)
                + "; try again later, or if a load balancer is gone for good, run at another one:"
                + " sudo curl --unix-socket /var/lib/scrimplb/admin-lb/socket -X DELETE localhost/api/v1/load-balancers/NAME";
    }

    private static String unanswered(JsonNode status) {
        if (!status.path("unreachable").isEmpty()) {
            return unreachable(status.path("unreachable"));
        }
        List<String> names = new ArrayList<>();
        status.path("unanswered").forEach(name -> names.add(name.asText()));
        return names.isEmpty()
                ? "the backend sees no load balancer, so requests may still be in flight"
                : "no answer from " + String.join(", ", names) + ", so requests may still be in flight";
    }

    @FunctionalInterface
    private interface Question {
        Reply ask() throws IOException;
    }

    private static JsonNode ask(AdminClient backend, Question question) {
        try {
            Reply reply = question.ask();
            if (!reply.ok()) {
                throw new CommandFailure(ExitCode.FAILURE, backend.refusal(reply));
            }
            return reply.json();
        } catch (JsonProcessingException e) {
            throw new CommandFailure(ExitCode.FAILURE, backend.address() + " is no backend of this version");
        } catch (IOException e) {
            throw noBackend(backend.address() + " (" + IoErrorText.text(e) + ")");
        }
    }

    private static CommandFailure noBackend(String places) {
        return new CommandFailure(
                ExitCode.FAILURE,
                "no backend answers at " + places + "; " + ProcessSearch.ADVICE
                        + ". At a load balancer, name the backend with --backend");
    }
}
