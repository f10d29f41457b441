package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.monitoring.config.RequestLogConfig;
import io.scrimplb.app.monitoring.report.CacheReport;
import io.scrimplb.app.monitoring.report.EventQuery;
import io.scrimplb.app.monitoring.report.FleetPart;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.requests.Field;
import io.scrimplb.app.monitoring.requests.LogQuery;
import io.scrimplb.app.monitoring.requests.LogQuery.Period;
import io.scrimplb.app.monitoring.requests.LogQuery.Scope;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The API resources of the request log. Thread-safe. */
public final class RequestResources {
    private static final int USUAL_REQUESTS = 100;
    private static final int MAX_TROUBLED_REQUESTS = 200;

    /** The status of an application lists these, and should neither read the whole log nor show what is long past. */
    private static final int TROUBLE_SECONDS = 86_400;

    private static final int USUAL_VALUES = 10;
    private static final int MAX_VALUES = 100;
    private static final int MAX_EVENTS = 200;
    private static final int USUAL_SECONDS = 3_600;

    private static final Map<String, Scope> SCOPES =
            Map.of("errors", Scope.FAILED, "slow", Scope.SLOW, "unrouted", Scope.UNROUTED);

    private final FleetView fleet;
    private final InstantSource clock;

    public RequestResources(FleetView fleet, InstantSource clock) {
        this.fleet = fleet;
        this.clock = clock;
    }

    public List<Resource> all() {
        return List.of(
                Readings.resource("requests", this::troubled),
                Readings.resource("log", this::log),
                Readings.resource("log/summary", this::summary));
    }

    private JsonNode troubled(AdminRequest request) throws RequestRefusedException {
        String application = Readings.text(request, "application");
        return fleet.read(
                FleetPart.REQUESTS,
                Json.text(LogQuery.newest(Scope.TROUBLE, application, TROUBLE_SECONDS, MAX_TROUBLED_REQUESTS)));
    }

    private JsonNode log(AdminRequest request) throws RequestRefusedException {
        var period = new Period(
                Readings.time(request, "since").map(Instant::toEpochMilli).orElse(Period.ALWAYS.sinceMillis()),
                Readings.time(request, "until").map(Instant::toEpochMilli).orElse(Period.ALWAYS.untilMillis()));
        int within = Readings.number(request, "within", 0, 0, Integer.MAX_VALUE);
        int limit = Readings.number(request, "limit", USUAL_REQUESTS, 1, LogQuery.MAX_LIMIT);
        return fleet.read(FleetPart.LOG, Json.text(query(request, period, within, limit)));
    }

    private JsonNode summary(AdminRequest request) throws RequestRefusedException {
        Instant now = clock.instant();
        // A request that has just ended must not be left out because of rounding.
        Instant until = Readings.time(request, "until").filter(now::isAfter).orElse(now.plusMillis(1));
        int within = Readings.number(request, "within", USUAL_SECONDS, 1, Integer.MAX_VALUE);
        Instant wanted = Readings.time(request, "since").orElse(until.minusSeconds(within));
        Instant since = Collections.max(List.of(wanted, until.minus(RequestLogConfig.WEEK), Instant.EPOCH));
        var period = new Period(since.toEpochMilli(), until.toEpochMilli());
        LogQuery query = query(request, period, 0, Readings.number(request, "limit", USUAL_VALUES, 1, MAX_VALUES));

        ObjectNode shared = fleet.read(FleetPart.SUMMARY, Json.text(query));
        ObjectNode answer = shared.objectNode().setAll(shared);
        answer.setAll((ObjectNode) answer.remove(FleetPart.SUMMARY.label()).path(0));
        var events = new EventQuery(since, Optional.of(until), MAX_EVENTS, "", Readings.text(request, "application"));
        return answer.set(
                "events", fleet.read(FleetPart.EVENTS, Json.text(events)).path(FleetPart.EVENTS.label()));
    }

    private static LogQuery query(AdminRequest request, Period period, int withinSeconds, int limit)
            throws RequestRefusedException {
        if (period.sinceMillis() >= period.untilMillis()) {
            throw new RequestRefusedException(400, "'since' must be in the past, and before 'until'");
        }
        if (!Readings.text(request, "status").matches("([1-5]xx|0|[1-9][0-9]{2})?")) {
            throw new RequestRefusedException(400, "status must be a status such as 404, or a class such as 4xx");
        }
        String outcome = Readings.text(request, Field.CACHE.label());
        if (!outcome.isEmpty() && CacheReport.describe(outcome).isEmpty()) {
            throw new RequestRefusedException(
                    400,
                    "cache must be one of "
                            + Stream.of(CacheOutcome.values())
                                    .map(CacheOutcome::label)
                                    .collect(Collectors.joining(", ")));
        }
        boolean isOperator = request.caller().access() == Access.OPERATE;
        Map<Field, String> values = new EnumMap<>(Field.class);
        for (Field field : Field.RANKED) {
            String value = Readings.text(request, field.label());
            if (!value.isEmpty() && field.identifiesClient() && !isOperator) {
                throw new RequestRefusedException(403, "only operators may look for a " + field.label());
            }
            if (!value.isEmpty()) {
                values.put(field, field == Field.HOST ? value.toLowerCase(Locale.ROOT) : value);
            }
        }
        String filter = Readings.text(request, "filter").strip();
        return new LogQuery(scope(request), period, withinSeconds, values, filter, limit, isOperator);
    }

    private static Scope scope(AdminRequest request) throws RequestRefusedException {
        List<String> chosen = SCOPES.keySet().stream()
                .filter(name -> request.parameter(name).orElse("").equals("true"))
                .sorted()
                .toList();
        if (chosen.size() > 1) {
            throw new RequestRefusedException(400, "'" + String.join("' and '", chosen) + "' cannot be combined");
        }
        return chosen.stream().findFirst().map(SCOPES::get).orElse(Scope.ALL);
    }
}
