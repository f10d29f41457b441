package io.scrimplb.app.platform.api;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code /api/v1/reload}, which makes the receiving process reload its configuration. Stateless. */
public final class ReloadResource {
    public static final String PATH = "/api/v1/reload";

    /** The HTTP status returned if the configuration has errors. */
    public static final int INVALID = 422;

    private static final Logger log = LoggerFactory.getLogger(ReloadResource.class);

    private ReloadResource() {}

    public static Resource of(Role role, Supplier<Reload> reload) {
        return new Resource("POST", PATH, Access.OPERATE, request -> {
            log.info("{} requested a configuration reload", request.caller().name());
            return reply(role, reload.get());
        });
    }

    private static Reply reply(Role role, Reload result) {
        List<String> lines = new ArrayList<>();
        if (result.needRestart().isEmpty()) {
            lines.add(result.applied() ? "reloaded" : "not reloaded; the current configuration stays in effect:");
        } else {
            lines.add(
                    "only partly in effect; these changes need a restart: " + String.join(", ", result.needRestart()));
            lines.add(
                    role == Role.BACKEND ? "restart the backend to apply them" : Installation.CURRENT.restartAdvice());
        }
        if (result.applied() && !result.errors().isEmpty()) {
            lines.add("these parts are not in effect:");
        }
        lines.addAll(result.errors());
        Change change = Change.ofThisMachine(Change.Kind.CONFIGURATION, "reloaded")
                .withDetail("changed " + String.join(", ", result.changed()));
        return Reply.text(result.errors().isEmpty() ? 200 : INVALID, String.join("\n", lines))
                .withChangeIf(!result.changed().isEmpty(), change);
    }
}
