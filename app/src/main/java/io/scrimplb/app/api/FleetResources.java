package io.scrimplb.app.api;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.feature.admin.Access;
import io.scrimplb.app.feature.admin.AdminRequest;
import io.scrimplb.app.feature.admin.Reply;
import io.scrimplb.app.feature.admin.Resource;
import io.scrimplb.app.monitoring.accesslog.LogQuery;
import io.scrimplb.app.monitoring.fleet.EventFeed;
import io.scrimplb.app.monitoring.fleet.FleetPart;
import io.scrimplb.app.monitoring.fleet.FleetView;
import io.scrimplb.seed.io.JsonTrees;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.StreamSupport;

/** What can be read about the whole cluster, from any load balancer. Thread-safe. */
public final class FleetResources {
    private static final String API = "/api/v1/";

    private final FleetView fleet;
    private final EventFeed feed;
    private final JsonTrees json = new JsonTrees();

    public FleetResources(FleetView fleet, EventFeed feed) {
        this.fleet = fleet;
        this.feed = feed;
    }

    public List<Resource> all() {
        List<Resource> resources = new ArrayList<>();
        for (FleetPart part : FleetPart.values()) {
            if (part != FleetPart.EVENTS
                    && part != FleetPart.HISTORY
                    && part != FleetPart.LOG
                    && part != FleetPart.PROBLEMS) {
                resources.add(new Resource(
                        "GET",
                        API + part.label(),
                        Access.READ,
                        request -> reply(fleet.read(part, argument(part, request)))));
            }
        }
        resources.add(new Resource("GET", API + FleetPart.PROBLEMS.label(), Access.READ, this::problems));
        resources.add(new Resource("GET", API + "applications/{name}", Access.READ, this::application));
        resources.add(new Resource("GET", API + FleetPart.EVENTS.label(), Access.READ, this::events));
        // Viewers do not get the addresses of clients.
        resources.add(new Resource("GET", API + FleetPart.LOG.label(), Access.OPERATE, this::log));
        return resources;
    }

    /** Lists that may be long can be limited to one application. */
    private static String argument(FleetPart part, AdminRequest request) {
        return part == FleetPart.ROUTES || part == FleetPart.REQUESTS
                ? request.parameter("application").orElse("")
                : "";
    }

    private Reply application(AdminRequest request) throws JsonProcessingException {
        String name = request.variable("name");
        ObjectNode found = fleet.read(FleetPart.APPLICATIONS, name);
        if (found.path(FleetPart.APPLICATIONS.label()).path(0) instanceof ObjectNode application) {
            ObjectNode answer = found.deepCopy();
            answer.remove(FleetPart.APPLICATIONS.label());
            answer.setAll(application);
            return reply(answer);
        }
        return Reply.text(404, "there is no application of that name; GET " + API + "applications lists them");
    }

    private Reply problems(AdminRequest request) throws JsonProcessingException {
        String limit = request.parameter("limit").orElse("999999999");
        if (!limit.matches("[0-9]{1,9}")) {
            return Reply.text(400, "limit is a number of problems");
        }
        ObjectNode all = fleet.read(FleetPart.PROBLEMS, "");
        ObjectNode answer = all.objectNode().setAll(all);
        ArrayNode first = answer.putArray(FleetPart.PROBLEMS.label());
        StreamSupport.stream(all.path(FleetPart.PROBLEMS.label()).spliterator(), false)
                .limit(Integer.parseInt(limit))
                .forEach(first::add);
        return reply(answer);
    }

    private Reply log(AdminRequest request) throws JsonProcessingException {
        LogQuery query;
        try {
            query = new LogQuery(
                    request.parameter("application").orElse(""),
                    request.parameter("errors").filter("true"::equals).isPresent(),
                    Integer.parseInt(request.parameter("limit").orElse("100")),
                    Integer.parseInt(request.parameter("within").orElse("0")));
        } catch (IllegalArgumentException e) {
            return Reply.text(400, "limit is 1 to " + LogQuery.MAX_LIMIT + ", and within is a number of seconds");
        }
        return reply(fleet.read(FleetPart.LOG, query.encode()));
    }

    /** A list, or a stream for clients that ask for one, such as an {@code EventSource} of a browser. */
    private Reply events(AdminRequest request) throws JsonProcessingException {
        String known = request.headers().getOrDefault("last-event-id", "");
        String since = known.isEmpty() ? request.parameter("since").orElse("") : known;
        Instant after;
        try {
            Instant asked = since.isEmpty() ? Instant.now() : Instant.parse(since);
            after = asked.isBefore(Instant.EPOCH) ? Instant.EPOCH : asked;
        } catch (DateTimeParseException e) {
            return Reply.text(400, "since has to be a time such as 2026-05-01T12:00:00Z");
        }
        if (request.headers().getOrDefault("accept", "").contains("text/event-stream")) {
            return Reply.events(client -> feed.subscribe(client::send, after));
        }
        return reply(fleet.read(FleetPart.EVENTS, since.isEmpty() ? "" : after.toString()));
    }

    private Reply reply(ObjectNode answer) throws JsonProcessingException {
        return Reply.json(200, json.writeValueAsBytes(answer));
    }
}
