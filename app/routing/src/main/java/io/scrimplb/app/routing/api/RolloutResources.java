package io.scrimplb.app.routing.api;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.Decision;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.service.RolloutService;
import io.scrimplb.io.TimeLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Implements {@code POST /api/v1/applications/NAME/ACTION?version=…}, which lets operators control the rollout of an
 * application's versions. Thread-safe.
 */
public final class RolloutResources {
    private static final Duration WAIT = Duration.ofSeconds(10);

    private final RolloutService rollouts;

    public RolloutResources(RolloutService rollouts) {
        this.rollouts = rollouts;
    }

    public List<Resource> resources() {
        return Arrays.stream(RolloutAction.values())
                .map(action -> new Resource(
                        "POST",
                        "/api/v1/applications/{name}/" + action.label(),
                        Access.OPERATE,
                        request -> decide(action, request)))
                .toList();
    }

    private Reply decide(RolloutAction action, AdminRequest request) throws IOException {
        Optional<String> version = request.parameter("version");
        String dryRun = request.parameter("dry-run").orElse("false");
        if (version.isEmpty()
                || !Set.of("version", "dry-run").containsAll(request.query().keySet())
                || !Set.of("true", "false").contains(dryRun)) {
            return Reply.text(
                    400, "specify the version, as in ?version=1.4.2; the only other parameter is dry-run=true");
        }
        boolean onlyShown = Boolean.parseBoolean(dryRun);
        try {
            var decision = rollouts.decide(
                    request.variable("name"),
                    action,
                    version.get(),
                    "operator " + request.caller().name(),
                    onlyShown);
            RolloutService.Decided decided = TimeLimit.await(decision, WAIT);
            Change change = Change.ofApplication(Change.Kind.DEPLOYMENT, request.variable("name"), done(action))
                    .withDetail("version " + version.get());
            return reply(decided).withChangeIf(!onlyShown && !decided.changes().isEmpty(), change);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RolloutAction.Refused refused) {
                return Reply.text(409, String.valueOf(refused.getMessage()));
            }
            throw new IOException(e);
        } catch (TimeoutException e) {
            return Reply.text(
                    504,
                    "timed out after " + WAIT.toSeconds() + " s; check the application's status before you try again");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Reply.text(
                    504,
                    "this load balancer is shutting down; check the application's status on another load balancer");
        }
    }

    private static String done(RolloutAction action) {
        return switch (action) {
            case PROMOTE -> "promoted";
            case HOLD -> "held";
            case ROLL_BACK -> "rolled back";
            case RESUME -> "resumed";
        };
    }

    private static Reply reply(RolloutService.Decided decided) {
        Decision answer = new Decision(
                decided.replication().map(Replication::message).orElse("valid; nothing was changed"),
                decided.changes().stream().map(change -> change.sentence()).toList());
        return decided.replication().isPresent()
                ? ReplicatedReply.of(decided.replication().get(), answer)
                : Reply.json(200, answer);
    }
}
