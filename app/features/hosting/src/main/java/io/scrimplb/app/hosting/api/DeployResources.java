package io.scrimplb.app.hosting.api;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.deploy.ContainerAction;
import io.scrimplb.app.hosting.deploy.DeployRefused;
import io.scrimplb.app.hosting.deploy.DeployRequest;
import io.scrimplb.app.hosting.deploy.DeployStatus;
import io.scrimplb.app.hosting.deploy.Deploys;
import io.scrimplb.app.hosting.edit.FileWrites;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.Decision;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.io.Json;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.TimeLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code /api/v1/deploys}: deploys the applications of this machine. Thread-safe. */
public final class DeployResources {
    public static final String DEPLOYS = "/api/v1/deploys";

    /**
     * Maximum time that an API request waits for the result of a deploy operation. It is shorter than the CLI's request
     * timeout, so that the CLI gets a response before it gives up.
     */
    private static final Duration WAIT = Duration.ofSeconds(15);

    private static final Set<String> FIELDS = Set.of(
            "to",
            "version",
            "canary",
            "timeout",
            "drain-timeout",
            "wait-for-streams",
            "restart-containers",
            "containers");

    /** The allowed range for the timeout of a deploy step. */
    public static final ScalarType<Duration> LIMIT = ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1));

    /**
     * The response to {@code GET /api/v1/deploys}.
     *
     * @param applications names of the applications that can be deployed here
     * @param running names of the applications with a deploy in progress
     */
    public record Listing(SortedSet<String> applications, SortedSet<String> running) {}

    private final Deploys deploys;
    private final FileWrites files;

    DeployResources(Deploys deploys, FileWrites files) {
        this.deploys = deploys;
        this.files = files;
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", DEPLOYS, Access.READ, request -> applications()),
                new Resource(
                        "GET",
                        DEPLOYS + "/{name}",
                        Access.OPERATE,
                        request -> answer(deploys.survey(request.variable("name")), DeployResources::ok)),
                new Resource("POST", DEPLOYS + "/{name}", Access.OPERATE, this::begin),
                new Resource("POST", DEPLOYS + "/{name}/renew", Access.OPERATE, this::renew),
                new Resource("POST", DEPLOYS + "/{name}/promote", Access.OPERATE, request -> decide(request, true)),
                new Resource("POST", DEPLOYS + "/{name}/roll-back", Access.OPERATE, request -> decide(request, false)));
    }

    private Reply applications() {
        return ok(new Listing(new TreeSet<>(deploys.applications()), new TreeSet<>(deploys.deploying())));
    }

    private Reply begin(AdminRequest request) throws IOException {
        JsonNode body;
        DeployRequest wanted;
        Optional<ContainerAction> action;
        try {
            body = Json.parse(request.body());
            wanted = read(body);
            action = actionOf(body);
        } catch (JsonProcessingException notJson) {
            return Reply.text(400, "the body is not JSON");
        } catch (BadValueException bad) {
            return Reply.text(400, bad.reason());
        } catch (IllegalArgumentException bad) {
            return Reply.text(400, String.valueOf(bad.getMessage()));
        }
        Optional<Reply> refusal = wanted.target().flatMap(target -> refusal(request.caller(), target));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        String name = request.variable("name");
        Change change = Change.ofApplication(Change.Kind.DEPLOYMENT, name, "deploy started")
                .withDetail(describe(wanted, action));
        return answer(
                action.isPresent()
                        ? deploys.begin(name, action.get(), wanted)
                        : body.path("restart-containers").asBoolean()
                                ? deploys.restartContainers(name, wanted)
                                : deploys.begin(name, wanted),
                status -> ok(status).withChangeIf(status.state() != DeployStatus.State.FAILED, change));
    }

    private static String describe(DeployRequest deploy, Optional<ContainerAction> action) {
        List<String> parts = new ArrayList<>();
        parts.add(action.map(DeployResources::describe)
                .or(() -> deploy.target().map(target -> "to " + target))
                .orElse("a restart"));
        deploy.version().ifPresent(version -> parts.add("version " + version));
        deploy.canary().ifPresent(percent -> parts.add("canary " + percent + "%"));
        return String.join(", ", parts);
    }

    private static String describe(ContainerAction action) {
        return switch (action) {
            case REPLACE, REPLACE_IN_PLACE, REPLACE_STARTED -> "new containers";
            case RESIZE_CANARY -> "another share";
            case PROMOTE -> "a promotion";
            case ROLL_BACK -> "a rollback";
        };
    }

    private static Optional<ContainerAction> actionOf(JsonNode body) throws BadValueException {
        if (!body.has("containers")) {
            return Optional.empty();
        }
        ContainerAction action = Stream.of(ContainerAction.values())
                .filter(candidate ->
                        KebabCase.of(candidate).equals(body.path("containers").asText()))
                .findFirst()
                .orElseThrow(() -> new BadValueException("'containers' must be one of "
                        + Stream.of(ContainerAction.values()).map(KebabCase::of).collect(Collectors.joining(", "))));
        if (body.has("to") || body.has("restart-containers")) {
            throw new BadValueException("'containers' cannot be combined with 'to' or 'restart-containers'");
        }
        boolean isSideBySide = action == ContainerAction.REPLACE || action == ContainerAction.REPLACE_STARTED;
        if (!isSideBySide && body.has("canary") != (action == ContainerAction.RESIZE_CANARY)) {
            throw new BadValueException(
                    "'canary' is required for resize-canary, and otherwise allowed only for replace and replace-started");
        }
        return Optional.of(action);
    }

    /**
     * Returns an error response if the caller may not deploy to this target. A deploy exposes a port or directory to
     * clients, so it needs the same permissions as {@code scrimp add}.
     */
    private Optional<Reply> refusal(Caller caller, String target) {
        if (ApplicationTarget.isOnDisk(target) && !caller.isAtSocket()) {
            return Optional.of(Reply.text(
                    403,
                    "a directory or socket can be specified only on the machine itself; run 'scrimp"
                            + " deploy' there, " + Installation.CURRENT.withAccess()));
        }
        if (!caller.ownsProcess()) {
            return Optional.of(Reply.text(
                    403,
                    "only root and the user that runs this process may set a new target; run the"
                            + " command as one of those users on the application's machine, or send the admin-token"));
        }
        return ApplicationTarget.path(target).flatMap(files::exposure).map(why -> Reply.text(409, why));
    }

    private static DeployRequest read(JsonNode body) throws BadValueException {
        if (!body.isObject() || !body.properties().stream().allMatch(field -> FIELDS.contains(field.getKey()))) {
            throw new BadValueException(
                    "the body must be an object with only these fields: " + String.join(", ", new TreeSet<>(FIELDS)));
        }
        if (!body.has("to") && (body.has("version") || (body.has("canary") && !body.has("containers")))) {
            throw new BadValueException("'version' requires 'to', and 'canary' requires 'to' or 'containers'");
        }
        return new DeployRequest(
                Optional.ofNullable(body.get("to")).map(to -> ApplicationTarget.parse(to.asText())),
                value(body, "version", ScalarTypes.VERSION),
                value(body, "canary", ScalarTypes.PERCENT).map(OptionalInt::of).orElse(OptionalInt.empty()),
                value(body, "timeout", LIMIT).orElse(DeployRequest.TIMEOUT),
                value(body, "drain-timeout", LIMIT).orElse(DeployRequest.DRAIN_TIMEOUT),
                body.path("wait-for-streams").asBoolean());
    }

    private static <T> Optional<T> value(JsonNode body, String field, ScalarType<T> type) throws BadValueException {
        try {
            return body.has(field) ? Optional.of(type.parse(body.path(field).asText())) : Optional.empty();
        } catch (BadValueException bad) {
            throw new BadValueException(field + " " + bad.reason());
        }
    }

    private Reply renew(AdminRequest request) throws IOException {
        String named = request.parameter("signal").orElse("alive");
        Optional<Deploys.Signal> signal = Arrays.stream(Deploys.Signal.values())
                .filter(candidate -> candidate.name().equalsIgnoreCase(named))
                .findFirst();
        Optional<String> id = request.parameter("id");
        if (signal.isEmpty() || id.isEmpty()) {
            return Reply.text(
                    400,
                    "'id' must identify the deploy, and 'signal' must be 'alive', 'succeeded', 'failed'"
                            + " or 'aborted'");
        }
        return answer(deploys.renew(request.variable("name"), id.get(), signal.get()), DeployResources::ok);
    }

    private static Reply ok(Object answer) {
        return Reply.json(200, answer);
    }

    private Reply decide(AdminRequest request, boolean promote) throws IOException {
        String dryRun = request.parameter("dry-run").orElse("false");
        if (!Set.of("version", "dry-run").containsAll(request.query().keySet())
                || !Set.of("true", "false").contains(dryRun)) {
            return Reply.text(400, "the only parameters are 'version' and 'dry-run=true'");
        }
        String name = request.variable("name");
        Change change = Change.ofApplication(Change.Kind.DEPLOYMENT, name, promote ? "promoted" : "rolled back");
        return answer(
                deploys.decide(name, promote, request.parameter("version"), request.isDryRun()),
                status -> decided(status)
                        .withChangeIf(!request.isDryRun() && status.state() != DeployStatus.State.FAILED, change));
    }

    private Reply decided(DeployStatus status) {
        String result = status.lines().get(status.lines().size() - 1);
        return status.state() == DeployStatus.State.FAILED
                ? Reply.text(409, result)
                : ok(new Decision(result, status.warnings()));
    }

    private static <T> Reply answer(CompletableFuture<T> result, Function<T, Reply> reply) throws IOException {
        try {
            return reply.apply(TimeLimit.await(result, WAIT));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof DeployRefused refused) {
                return Reply.text(refused.isUnknown() ? 404 : 409, String.valueOf(refused.getMessage()));
            }
            if (e.getCause() instanceof RejectedExecutionException) {
                return Reply.text(503, "this process is shutting down; try again");
            }
            if (e.getCause() instanceof IOException engine) {
                return Reply.text(503, String.valueOf(engine.getMessage()));
            }
            throw new IOException(e);
        } catch (TimeoutException e) {
            return Reply.text(
                    504,
                    "the operation is still running after " + WAIT.toSeconds()
                            + " s; do not stop any version until 'scrimp status' shows the result");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Reply.text(503, "this process is shutting down; try again");
        }
    }
}
