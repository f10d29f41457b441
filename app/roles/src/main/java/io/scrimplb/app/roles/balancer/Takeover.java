package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Holds back changes through the API while a new process is replacing a running one. If the replacement fails, the old
 * process continues with its own state, and a change that the new one had acknowledged would be lost. Thread-safe.
 */
public final class Takeover {
    /** Longer than a new process waits to become ready, and shorter than a command waits for its reply. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();

    Takeover() {}

    /** Lets the waiting changes and all later ones through. */
    public void succeed() {
        succeeded.complete(true);
    }

    /** Refuses the waiting changes, unless the takeover has succeeded. */
    public void fail() {
        succeeded.complete(false);
    }

    /** Makes the resources that change something wait for the outcome. A lease does not wait, or it could expire. */
    List<Resource> holdingChanges(List<Resource> resources) {
        return resources.stream()
                .map(resource -> resource.method().equals("GET") || resource.access() == Access.ANNOUNCE
                        ? resource
                        : waiting(resource))
                .toList();
    }

    private Resource waiting(Resource resource) {
        return Resource.late(
                resource.method(),
                resource.path(),
                resource.access(),
                request -> TimeLimit.awaitOrElse(succeeded, LIMIT, false)
                        ? resource.handler().answerLater(request)
                        : CompletableFuture.completedFuture(Reply.text(
                                503, "nothing was changed, because the load balancer was being replaced; try again")));
    }
}
