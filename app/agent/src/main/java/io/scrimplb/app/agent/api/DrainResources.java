package io.scrimplb.app.agent.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.scrimplb.app.core.admin.Access;
import io.scrimplb.app.core.admin.AdminRequest;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.core.admin.Resource;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.condition.DrainStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * {@code /api/v1/drain} and {@code /api/v1/undrain}: take applications of a backend out of service, and show how far that is.
 * Thread-safe.
 */
public final class DrainResources {
    private static final String DRAIN = "/api/v1/drain";
    private static final String UNDRAIN = "/api/v1/undrain";

    private static final Reply NO_BACKEND = Reply.text(
            404,
            "this is a load balancer without applications of its own; drain a backend with scrimp drain --backend NAME, or with"
                    + " PATCH /api/v1/config/members/NAME");

    private final Supplier<Optional<DrainControl>> controls;
    private final JsonFactory json = new JsonFactory();

    private DrainResources(Supplier<Optional<DrainControl>> controls) {
        this.controls = controls;
    }

    /** @param control empty on a load balancer without applications, which only says how to drain from there */
    public static List<Resource> of(Supplier<Optional<DrainControl>> control) {
        DrainResources resources = new DrainResources(control);
        return List.of(
                new Resource("GET", DRAIN, Access.READ, request -> resources.status()),
                new Resource("POST", DRAIN, Access.OPERATE, resources::change),
                new Resource("POST", UNDRAIN, Access.OPERATE, resources::change));
    }

    private Reply status() throws IOException {
        Optional<DrainControl> control = controls.get();
        return control.isEmpty() ? NO_BACKEND : reply(control.get().status());
    }

    /** Drains, or takes that back. The parameter {@code app} may name one application. */
    private Reply change(AdminRequest request) throws IOException {
        Optional<DrainControl> control = controls.get();
        if (control.isEmpty()) {
            return NO_BACKEND;
        }
        DrainControl backend = control.get();
        Map<String, List<String>> parameters = request.query();
        List<String> names = parameters.getOrDefault("app", List.of());
        if (names.size() > 1 || !Set.of("app").containsAll(parameters.keySet())) {
            return Reply.text(400, "the only parameter is app, with one name");
        }
        Optional<String> name = names.stream().findFirst();
        if (name.isPresent() && !backend.applications().contains(name.get())) {
            Set<String> known = new TreeSet<>(backend.applications());
            return Reply.text(
                    404,
                    "this backend has no application of that name; "
                            + (known.isEmpty() ? "it has none at all" : "it has " + String.join(", ", known)));
        }
        return reply(request.path().equals(DRAIN) ? backend.drain(name) : backend.undrain(name));
    }

    private Reply reply(DrainStatus status) throws IOException {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        try (JsonGenerator out = json.createGenerator(buffer)) {
            out.writeStartObject();
            write(out, "draining", new TreeSet<>(status.applications()));
            out.writeObjectFieldStart("in-flight");
            for (Map.Entry<String, Integer> entry : new TreeMap<>(status.inFlight()).entrySet()) {
                out.writeNumberField(entry.getKey(), entry.getValue());
            }
            out.writeEndObject();
            out.writeObjectFieldStart("streams");
            for (Map.Entry<String, Integer> entry : new TreeMap<>(status.streams()).entrySet()) {
                out.writeNumberField(entry.getKey(), entry.getValue());
            }
            out.writeEndObject();
            write(out, "load-balancers", status.loadBalancers());
            write(out, "unanswered", status.unanswered());
            write(out, "unreachable", status.unreachable());
            out.writeEndObject();
        }
        return Reply.json(200, buffer.toByteArray());
    }

    private static void write(JsonGenerator out, String field, Collection<String> texts) throws IOException {
        out.writeArrayFieldStart(field);
        for (String text : texts) {
            out.writeString(text);
        }
        out.writeEndArray();
    }
}
