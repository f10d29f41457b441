package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.announce.ApplicationChanges;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.routing.planner.DefaultsCheck;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reopens routes that are closed because their protection is gone, or tells what that would do. Thread-safe. */
public final class ReopenResource implements Resource.Handler {

    public static final String PATH = "/api/v1/reopenings";

    private static final Logger log = LoggerFactory.getLogger(ReopenResource.class);

    /** Maximum length of a host or URL. */
    private static final int MAX_CHARS = 2_048;

    /** @param route a host, for all its closed routes, the URL of one route, or a pattern such as {@code *.example.com} */
    public record Request(String route) {}

    /** @param effects lines of text that say what becomes public */
    public record Reopened(List<String> effects) {}

    private final ApplicationChanges changes;

    ReopenResource(ApplicationChanges changes) {
        this.changes = changes;
    }

    Resource resource() {
        return new Resource("POST", PATH, Access.OPERATE, this);
    }

    @Override
    public Reply answer(AdminRequest request) throws RequestRefusedException {
        if (!request.caller().ownsProcess()) {
            return LocalApplicationResources.FORBIDDEN;
        }
        String route = request.exactJson(Request.class).route();
        try {
            List<String> effects = route.length() > MAX_CHARS ? List.of() : changes.reopen(route, request.isDryRun());
            if (effects.isEmpty()) {
                return Reply.text(
                        409,
                        route.equals(DefaultsCheck.SUBJECT)
                                ? "no filter for all applications is missing; if you have removed one, run 'scrimp reload' first"
                                : "there is no such closed route; 'scrimp status' on a load balancer lists them");
            }
            if (!request.isDryRun()) {
                log.info("{} has reopened {}", request.caller().name(), QuotedText.line(route));
            }
            return Reply.jsonLine(200, new Reopened(effects))
                    .withChangeIf(!request.isDryRun(), Change.of(Change.Kind.CONFIGURATION, route, "reopened"));
        } catch (ApplicationChanges.RefusedException e) {
            return Reply.text(409, String.valueOf(e.getMessage()));
        }
    }
}
