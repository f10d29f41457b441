package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.NamedEndpoint;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The differences between the applications as the user defined them and as they are announced. For example, a deploy
 * may have moved one to another port, and an idle one may have been stopped. Immutable.
 */
public final class Overlay {
    /**
     * The overlay used at startup. Applications with {@code sleep-after} are announced as stopped until they are known
     * to be running.
     */
    public static final Overlay NONE = new Overlay(Map.of(), Map.of(), Set.of(), Set.of());

    /**
     * Placeholder port for a stopped application that has no port of its own. This is the discard port (RFC 863), and
     * no requests are sent to it.
     */
    private static final int UNUSED_PORT = 9;

    /**
     * Additional endpoints that a deploy needs while it is running.
     *
     * @param standby new endpoints to announce alongside the regular ones, so that load balancers can test them
     * @param hidden endpoints to keep reachable without announcing them; see {@link Result}
     * @param kept an endpoint to announce as stopped if the application temporarily has no other, so that it keeps its
     *     routes
     */
    record Extras(
            List<ApplicationDefinition> standby,
            List<ApplicationDefinition> hidden,
            Optional<ApplicationDefinition> kept) {
        static final Extras NONE = new Extras(List.of(), List.of(), Optional.empty());
    }

    /**
     * The endpoints of all applications after the overlay has been applied.
     *
     * @param hidden endpoints that are not announced but must stay reachable, either for health checks or to finish
     *     their requests
     */
    public record Result(List<ApplicationDefinition> announced, List<ApplicationDefinition> hidden) {}

    private final Map<String, DeployRecord> records;
    private final Map<String, Extras> extras;
    private final Set<String> awake;
    private final Set<String> starting;

    /**
     * @param awake the sleep-enabled applications that are currently serving
     * @param starting the sleep-enabled applications that are waiting to pass a health check
     */
    Overlay(Map<String, DeployRecord> records, Map<String, Extras> extras, Set<String> awake, Set<String> starting) {
        this.records = records;
        this.extras = extras;
        this.awake = awake;
        this.starting = starting;
    }

    /**
     * Returns the settings for stopping an application when it is idle. Returns empty if it has none, or if its
     * endpoints disagree about them.
     */
    static Optional<SleepConfig> sleepOf(List<ApplicationDefinition> endpoints) {
        return endpoints
                .get(0)
                .sleep()
                .filter(first -> endpoints.stream().allMatch(one -> one.sleep().equals(Optional.of(first))));
    }

    /**
     * Returns whether the endpoint has an address to connect to. This is false for a stopped container, and for an
     * application whose requests are all answered by a filter.
     */
    static boolean hasAddress(ApplicationDefinition endpoint) {
        return endpoint.application().hasPort() || endpoint.local().isPresent();
    }

    private List<ApplicationDefinition> deployed(List<ApplicationDefinition> defined) {
        return Optional.ofNullable(records.get(defined.get(0).name()))
                .flatMap(record -> record.following(defined))
                .map(record -> record.endpoints(defined))
                .orElse(defined);
    }

    /**
     * Applies this overlay to the user's definitions and returns the resulting endpoints.
     *
     * @param definitions the endpoints of each application, keyed by application name
     */
    public Result apply(Map<String, List<ApplicationDefinition>> definitions) {
        Result result = new Result(new ArrayList<>(), new ArrayList<>());
        definitions.forEach((name, defined) -> add(name, defined, result));
        extras.forEach((name, extra) -> extra.kept()
                .filter(unused -> !definitions.containsKey(name))
                .ifPresent(last -> result.announced().add(stopped(last))));
        return result;
    }

    private void add(String name, List<ApplicationDefinition> defined, Result to) {
        List<ApplicationDefinition> endpoints = deployed(defined);
        Extras extra = extras.getOrDefault(name, Extras.NONE);
        boolean sleeps = sleepOf(defined).isPresent();
        boolean missing =
                (sleeps || extra.kept().isPresent()) && endpoints.stream().noneMatch(Overlay::hasAddress);
        if (missing || (sleeps && !awake.contains(name))) {
            to.announced().add(stopped(endpoints.get(0)));
            to.hidden().addAll(starting.contains(name) ? endpoints : List.of());
        } else {
            to.announced().addAll(endpoints);
            to.announced().addAll(extra.standby());
        }
        to.hidden().addAll(extra.hidden());
    }

    /**
     * Returns the placeholder to announce for a stopped endpoint.
     *
     * <p>An ordinary local endpoint keeps its port. A container gets a dummy port, because its old address may soon
     * belong to another container.
     *
     * <p>The placeholder keeps the names of the index and fallback files, so that access rules for those files also
     * apply to requests that arrive while the endpoint is stopped.
     */
    private static ApplicationDefinition stopped(ApplicationDefinition endpoint) {
        Application application = endpoint.application();
        boolean ownPort = application.endpoint() == null && application.hasPort();
        // Keep the creation time. Only containers have one, so the load balancers use it to recognize a stopped
        // container.
        long createdMillis =
                application.endpoint() == null ? 0 : application.endpoint().createdMillis();
        Application placeholder = application.at(
                ownPort ? application.applicationPort() : UNUSED_PORT,
                NamedEndpoint.of(Application.STOPPED, null).withCreated(Instant.ofEpochMilli(createdMillis)));
        return new ApplicationDefinition(placeholder, Optional.empty(), endpoint.sleep(), List.of());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Overlay overlay
                && records.equals(overlay.records)
                && extras.equals(overlay.extras)
                && awake.equals(overlay.awake)
                && starting.equals(overlay.starting);
    }

    @Override
    public int hashCode() {
        return Objects.hash(records, extras, awake, starting);
    }
}
