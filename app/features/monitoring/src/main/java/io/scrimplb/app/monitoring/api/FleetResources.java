package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.monitoring.report.EventQuery;
import io.scrimplb.app.monitoring.report.FleetPart;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.Overview;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * The read-only API resources that describe the whole cluster and are available on every load balancer. Thread-safe.
 */
public final class FleetResources {
    private static final String DAY = "24h";
    private static final int USUAL_ROWS = 25;

    private final FleetView fleet;
    private final Overview overview;
    private final BiFunction<String, Caller, Optional<String>> undoPath;

    /**
     * @param undoPath returns the path of the API call with which a caller can undo the change that has a revision, or
     *     empty if it can no longer be undone
     */
    public FleetResources(FleetView fleet, Overview overview, BiFunction<String, Caller, Optional<String>> undoPath) {
        this.fleet = fleet;
        this.overview = overview;
        this.undoPath = undoPath;
    }

    public List<Resource> all() {
        List<Resource> resources = new ArrayList<>();
        for (FleetPart part : List.of(
                FleetPart.APPLICATIONS,
                FleetPart.LOAD_BALANCERS,
                FleetPart.MEMBERS,
                FleetPart.LISTENERS,
                FleetPart.SEEDS)) {
            resources.add(Readings.resource(part.label(), request -> fleet.read(part, "")));
        }
        resources.add(Readings.resource(
                "routes", request -> fleet.read(FleetPart.ROUTES, Readings.text(request, "application"))));
        resources.add(Readings.resource(
                "problems", request -> some(FleetPart.PROBLEMS, fleet.read(FleetPart.PROBLEMS, ""), request)));
        resources.add(Readings.resource("certificates", this::certificates));
        resources.add(Readings.resource("overview", this::overview));
        resources.add(Readings.resource("titles", request -> overview.titles()));
        resources.add(Readings.resource("applications/{name}", this::application));

        resources.add(Readings.resource("events", this::events));
        return resources;
    }

    private JsonNode overview(AdminRequest request) throws RequestRefusedException {
        return overview.page(
                Readings.span(request, DAY),
                Readings.text(request, "filter"),
                Readings.number(request, "offset", 0, 0, Integer.MAX_VALUE),
                Readings.number(request, "limit", USUAL_ROWS, 0, Overview.MAX_ROWS));
    }

    private JsonNode application(AdminRequest request) throws RequestRefusedException {
        return overview.application(Readings.limited("a name", request.variable("name")), Readings.span(request, DAY))
                .orElseThrow(() -> new RequestRefusedException(404, "there is no application with that name"));
    }

    private JsonNode certificates(AdminRequest request) throws RequestRefusedException {
        return some(FleetPart.CERTIFICATES, overview.certificates(Readings.text(request, "filter")), request);
    }

    /**
     * Returns the entries of a list up to the requested limit, along with their total {@code count}. Entries with a
     * problem come first.
     */
    private static JsonNode some(FleetPart part, ObjectNode all, AdminRequest request) throws RequestRefusedException {
        int limit = Readings.number(request, "limit", Integer.MAX_VALUE, 0, Integer.MAX_VALUE);
        JsonNode entries = all.path(part.label());
        ObjectNode answer = all.objectNode().setAll(all);
        ArrayNode list = answer.putArray(part.label());
        entries.valueStream()
                .sorted(Comparator.comparing(
                        entry -> entry.path("problem").asText("").isEmpty()))
                .limit(limit)
                .forEach(list::add);
        return answer.put("count", entries.size());
    }

    private JsonNode events(AdminRequest request) throws RequestRefusedException {
        var query = new EventQuery(
                Readings.time(request, "since").orElse(Instant.EPOCH),
                Readings.time(request, "until"),
                Readings.number(request, "limit", Integer.MAX_VALUE, 1, Integer.MAX_VALUE),
                Readings.text(request, "object"),
                Readings.text(request, "application"));
        ObjectNode answer = fleet.read(FleetPart.EVENTS, Json.text(query)).deepCopy();
        offerUndo(answer.path(FleetPart.EVENTS.label()), request.caller());
        return answer;
    }

    /**
     * Offers only the last change to an application. Undoing an earlier one alone could give a combination that never
     * existed, such as a private target without the password that was removed later.
     */
    private void offerUndo(JsonNode events, Caller caller) {
        Map<String, Optional<String>> lastByApplication = new HashMap<>();
        for (int i = events.size() - 1; i >= 0; i--) {
            ObjectNode event = (ObjectNode) events.get(i);
            if (event.has("revision")) {
                Optional<String> path = undoPath.apply(event.path("revision").asText(), caller);
                String application = event.path("application").asText();
                // One change may have several events, which then share the path.
                if (application.isEmpty()
                        || lastByApplication
                                .computeIfAbsent(application, name -> path)
                                .equals(path)) {
                    path.ifPresent(offered -> event.put("undo", offered));
                }
            }
        }
    }
}
