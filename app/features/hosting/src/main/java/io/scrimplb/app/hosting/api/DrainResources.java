package io.scrimplb.app.hosting.api;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.condition.DrainStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Implements {@code /api/v1/drain} and {@code /api/v1/undrain}. These resources start, monitor and cancel the draining
 * of a backend's applications. Thread-safe.
 */
public final class DrainResources {
    public static final String DRAIN = "/api/v1/drain";
    public static final String UNDRAIN = "/api/v1/undrain";

    private static final Reply NO_BACKEND = Reply.text(
            404,
            "this is a load balancer without applications of its own; drain a backend with 'scrimp drain --backend NAME' or"
                    + " PATCH /api/v1/config/members/NAME");

    /** The response to a drain, undrain or drain status request. {@link DrainStatus} describes the fields. */
    public record Progress(
            SortedSet<String> draining,
            SortedMap<String, Integer> inFlight,
            SortedMap<String, Integer> streams,
            List<String> loadBalancers,
            List<String> unanswered,
            List<String> unreachable) {}

    private final Supplier<Optional<DrainControl>> controls;

    /**
     * @param controls supplies the drain controller, or empty if this load balancer has no local applications. In the
     *     latter case, the resources respond with 404
     */
    public DrainResources(Supplier<Optional<DrainControl>> controls) {
        this.controls = controls;
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", DRAIN, Access.READ, request -> status()),
                new Resource("POST", DRAIN, Access.OPERATE, this::change),
                new Resource("POST", UNDRAIN, Access.OPERATE, this::change));
    }

    private Reply status() {
        Optional<DrainControl> control = controls.get();
        return control.isEmpty() ? NO_BACKEND : reply(control.get().status());
    }

    /** Starts or cancels a drain. The optional {@code app} parameter restricts the operation to one application. */
    private Reply change(AdminRequest request) {
        Optional<DrainControl> control = controls.get();
        if (control.isEmpty()) {
            return NO_BACKEND;
        }
        DrainControl backend = control.get();
        Map<String, List<String>> parameters = request.query();
        List<String> names = parameters.getOrDefault("app", List.of());
        if (names.size() > 1 || !Set.of("app").containsAll(parameters.keySet())) {
            return Reply.text(400, "the only allowed parameter is 'app', which takes one application name");
        }
        Optional<String> name = names.stream().findFirst();
        if (name.isPresent() && !backend.applications().contains(name.get())) {
            Set<String> known = new TreeSet<>(backend.applications());
            return Reply.text(
                    404,
                    "this backend has no application with that name; "
                            + (known.isEmpty() ? "it has no applications" : "it has " + String.join(", ", known)));
        }
        boolean drains = request.path().equals(DRAIN);
        Set<String> before = backend.status().applications();
        DrainStatus after = drains ? backend.drain(name) : backend.undrain(name);
        String action = drains ? "drained" : "put back";
        Change change = name.map(application -> Change.ofApplication(Change.Kind.DEPLOYMENT, application, action))
                .orElseGet(() -> Change.ofThisMachine(Change.Kind.DEPLOYMENT, action));
        return reply(after).withChangeIf(!after.applications().equals(before), change);
    }

    private static Reply reply(DrainStatus status) {
        return Reply.json(
                200,
                new Progress(
                        new TreeSet<>(status.applications()),
                        new TreeMap<>(status.inFlight()),
                        new TreeMap<>(status.streams()),
                        status.loadBalancers(),
                        status.unanswered(),
                        status.unreachable()));
    }
}
