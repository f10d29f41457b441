package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.monitoring.report.CachePurges;
import io.scrimplb.app.monitoring.report.FleetPart;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.cli.FigureText;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.CacheUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The API resources that show and purge the cache of all load balancers. Thread-safe. */
public final class CacheResources {
    /**
     * The response to a purge.
     *
     * @param complete false if a load balancer in {@code unanswered} or {@code children} may still have old responses
     * @param purged the load balancers that have dropped the application's responses
     * @param children the child load balancers that serve the application, which a purge does not reach
     */
    public record Purge(
            String message,
            boolean complete,
            long objects,
            long bytes,
            List<String> purged,
            List<String> unanswered,
            List<String> children) {}

    private final FleetView fleet;
    private final CachePurges purges;
    private final Supplier<ProxySpec> spec;

    public CacheResources(FleetView fleet, CachePurges purges, Supplier<ProxySpec> spec) {
        this.fleet = fleet;
        this.purges = purges;
        this.spec = spec;
    }

    public List<Resource> all() {
        return List.of(
                Readings.resource("cache", this::show),
                new Resource("POST", "/api/v1/cache/{name}/purge", Access.OPERATE, this::purge));
    }

    private JsonNode show(AdminRequest request) throws RequestRefusedException {
        String name = Readings.text(request, "application");
        return fleet.read(FleetPart.CACHE, name).deepCopy().setAll(Json.tree(new Children(childrenOf(name))));
    }

    private record Children(List<String> children) {}

    private Reply purge(AdminRequest request) throws RequestRefusedException {
        String name = Readings.limited("a name", request.variable("name"));
        // Somebody who passes a path or dry-run must not lose all objects by surprise.
        if (!request.query().isEmpty()) {
            return Reply.text(400, "this request takes no query parameters");
        }
        CachePurges.Result result = purges.purge(name);
        List<String> children = childrenOf(name);
        if (result.dropped().isEmpty()) {
            if (upstream(name).isEmpty()) {
                return Reply.text(404, "there is no application with that name");
            }
            String silent = result.unanswered().isEmpty() ? "" : ". " + unansweredText(result.unanswered());
            return Reply.text(409, offText(name, children, "scrimp cache purge") + silent);
        }

        CacheUsage sum = result.dropped().values().stream().reduce(CacheUsage.NONE, CacheUsage::plus);
        String amount = "%s (%s) on %s"
                .formatted(
                        plural(sum.objects(), "object"),
                        FigureText.bytes(sum.bytes()),
                        plural(result.dropped().size(), "load balancer"));
        List<String> gaps = new ArrayList<>();
        if (!result.unanswered().isEmpty()) {
            gaps.add(unansweredText(result.unanswered()));
        }
        if (!children.isEmpty()) {
            gaps.add(childrenText(name, children, "scrimp cache purge"));
        }
        StringBuilder message = new StringBuilder("Purged the cache of " + name + ": " + amount + ".");
        gaps.forEach(gap -> message.append(' ').append(gap).append('.'));
        var purge = new Purge(
                message.toString(),
                gaps.isEmpty(),
                sum.objects(),
                sum.bytes(),
                List.copyOf(result.dropped().keySet()),
                result.unanswered(),
                children);
        String missing =
                result.unanswered().isEmpty() ? "" : ", not confirmed by " + String.join(", ", result.unanswered());
        return Reply.jsonLine(200, purge)
                .withChange(Change.ofApplication(Change.Kind.DEPLOYMENT, name, "cache purged")
                        .withDetail(amount + missing));
    }

    /**
     * Says why an application has no cache in this cluster.
     *
     * @param command the command to run on a child, without the application's name
     */
    public static String offText(String name, List<String> children, String command) {
        return children.isEmpty()
                ? "the cache of " + name + " is off; to turn it on, give the application the setting cache: true"
                : childrenText(name, children, command);
    }

    private static String childrenText(String name, List<String> children, String command) {
        return "%s is served through %s, and a child load balancer has its own cache; run '%s %s' there"
                .formatted(name, String.join(", ", children), command, QuotedText.forShell(name));
    }

    private static String unansweredText(List<String> names) {
        return String.join(", ", names)
                + " did not confirm, and may still serve old responses; purge again, here or there";
    }

    private static String plural(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }

    private Optional<UpstreamSpec> upstream(String name) {
        return spec.get().upstreams().stream()
                .filter(upstream -> upstream.name().equals(name))
                .findFirst();
    }

    private List<String> childrenOf(String name) {
        return upstream(name).stream()
                .flatMap(upstream -> upstream.endpoints().stream())
                .filter(endpoint -> endpoint.child().isPresent())
                .map(EndpointSpec::member)
                .distinct()
                .sorted()
                .toList();
    }
}
