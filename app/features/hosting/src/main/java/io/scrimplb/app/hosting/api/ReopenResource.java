package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.edit.Inquiries;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.routing.planner.DefaultsCheck;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reopens routes that are closed because their protection is gone, or tells what that would do. Thread-safe. */
public final class ReopenResource {

    public static final String PATH = "/api/v1/reopenings";

    private static final Logger log = LoggerFactory.getLogger(ReopenResource.class);

    /** Maximum length of a host or URL. */
    private static final int MAX_CHARS = 2_048;

    /** @param route a host, for all its closed routes, the URL of one route, or a pattern such as {@code *.example.com} */
    public record Request(String route) {}

    /** @param effects lines of text that say what becomes public */
    public record Reopened(List<String> effects) {}

    private final Inquiries inquiries;

    ReopenResource(Inquiries inquiries) {
        this.inquiries = inquiries;
    }

    Resource resource() {
        return EditResources.ofOwner("POST", PATH, this::answer);
    }

    private Reply answer(AdminRequest request) throws RefusedException, RequestRefusedException {
        String route = request.exactJson(Request.class).route();
        List<String> effects = route.length() > MAX_CHARS ? List.of() : reopen(route, request.isDryRun());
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
    }

    /**
     * Reopens the closed routes of a host, a pattern or a URL.
     *
     * @param dryRun whether only to tell what would happen
     * @return lines of text that say what becomes public
     */
    private List<String> reopen(String hostOrUrl, boolean dryRun) throws RefusedException {
        Optional<String> skipped = Inquiry.isPattern(hostOrUrl) ? describeSkipped(hostOrUrl) : Optional.empty();
        List<String> notes = inquiries
                .askAll(dryRun ? Inquiry.Question.CLOSED : Inquiry.Question.REOPENING, hostOrUrl)
                .notes();
        if (notes.isEmpty() && skipped.isPresent()) {
            throw new RefusedException("nothing was reopened. " + skipped.get());
        }
        return Stream.concat(notes.stream(), skipped.stream()).toList();
    }

    /**
     * Names the routes that a pattern skips, if there are any.
     *
     * @throws RefusedException if one load balancer would end a guard that keeps an application closed on another
     */
    private Optional<String> describeSkipped(String pattern) throws RefusedException {
        List<List<String>> lists = inquiries.askEach(Inquiry.Question.CLOSED, pattern, "").stream()
                .map(Placement::skipped)
                .distinct()
                .toList();
        String routes = lists.stream().flatMap(List::stream).distinct().collect(Collectors.joining(", "));
        if (lists.size() > 1) {
            throw new RefusedException(
                    "nothing was reopened, because the load balancers differ in which of these routes"
                            + " an application would then serve: " + routes
                            + ". Reopen them by their URLs, or use a narrower pattern");
        }
        return routes.isEmpty()
                ? Optional.empty()
                : Optional.of("Skipped, because an application would then serve them: " + routes
                        + ". Reopen these by their URLs.");
    }
}
