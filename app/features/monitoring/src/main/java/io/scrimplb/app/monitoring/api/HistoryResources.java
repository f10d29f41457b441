package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.report.EventQuery;
import io.scrimplb.app.monitoring.report.FleetPart;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.HistoryQuery;
import io.scrimplb.app.monitoring.report.HistoryQuery.Scope;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.List;

/** The API resources for the traffic history of the last 30 days and the events during that time. Thread-safe. */
public final class HistoryResources {
    /** Maximum number of events to mark on a traffic chart, so that it stays readable. The newest events are kept. */
    private static final int MAX_MARKS = 50;

    private final FleetView fleet;

    public HistoryResources(FleetView fleet) {
        this.fleet = fleet;
    }

    public List<Resource> all() {
        return List.of(Readings.resource("history", this::history), Readings.resource("usage", this::usage));
    }

    private JsonNode history(AdminRequest request) throws RequestRefusedException {
        String application = Readings.text(request, "application");
        String loadBalancer = Readings.text(request, "load-balancer");
        if (!application.isEmpty() && !loadBalancer.isEmpty()) {
            throw new RequestRefusedException(400, "specify either application or load-balancer, not both");
        }
        Scope scope =
                !application.isEmpty() ? Scope.APPLICATION : loadBalancer.isEmpty() ? Scope.FLEET : Scope.LOAD_BALANCER;
        var query = new HistoryQuery(Readings.span(request, "15m"), scope, application + loadBalancer);
        ObjectNode answer = fleet.read(FleetPart.HISTORY, Json.text(query)).deepCopy();
        answer.setAll((ObjectNode) answer.remove(FleetPart.HISTORY.label()).path(0));
        var marks = new EventQuery(
                Instant.parse(answer.path("start").asText()),
                MAX_MARKS,
                application.isEmpty() ? "" : Subject.application(application).toString());
        return answer.set(
                "marks", fleet.read(FleetPart.EVENTS, Json.text(marks)).path(FleetPart.EVENTS.label()));
    }

    private JsonNode usage(AdminRequest request) throws RequestRefusedException {
        ObjectNode answer = fleet.read(FleetPart.USAGE, Readings.text(request, "application"))
                .deepCopy();
        return answer.set("days", answer.remove(FleetPart.USAGE.label()));
    }
}
