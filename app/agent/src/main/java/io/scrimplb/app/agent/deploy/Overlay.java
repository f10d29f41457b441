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

/** How deploys and sleep change the applications that are defined. Immutable. */
public final class Overlay {
    /** Before anything is known. Applications that may sleep count as stopped. */
    public static final Overlay NONE = new Overlay(Map.of(), Map.of(), Set.of(), Set.of());

    /** For a stopped application without a port of its own: that of the discard service (RFC 863). No request goes there. */
    private static final int UNUSED_PORT = 9;

    /**
     * What a deploy needs while it runs.
     *
     * @param standby endpoints to announce besides the others
     * @param hidden as in {@link Result}
     * @param kept stands for the application while that has no endpoint
     */
    record Extras(
            List<ApplicationDefinition> standby,
            List<ApplicationDefinition> hidden,
            Optional<ApplicationDefinition> kept) {
        static final Extras NONE = new Extras(List.of(), List.of(), Optional.empty());
    }

    /** @param hidden endpoints that are not announced, but can be reached: they are checked, or finish their requests */
    public record Result(List<ApplicationDefinition> announced, List<ApplicationDefinition> hidden) {}

    private final Map<String, DeployRecord> records;
    private final Map<String, Extras> extras;
    private final Set<String> awake;
    private final Set<String> starting;

    /**
     * @param awake those that may sleep, and serve now
     * @param starting those that may sleep, and are checked now
     */
    Overlay(Map<String, DeployRecord> records, Map<String, Extras> extras, Set<String> awake, Set<String> starting) {
        this.records = records;
        this.extras = extras;
        this.awake = awake;
        this.starting = starting;
    }

    /** How an application sleeps; empty unless all its endpoints say the same. */
    static Optional<SleepConfig> sleepOf(List<ApplicationDefinition> endpoints) {
        return endpoints
                .get(0)
                .sleep()
                .filter(first -> endpoints.stream().allMatch(one -> one.sleep().equals(Optional.of(first))));
    }

    /** Whether there is something to connect to. A stopped container has nothing, nor has an application that a filter answers. */
    static boolean hasAddress(ApplicationDefinition endpoint) {
        return endpoint.application().hasPort() || endpoint.local().isPresent();
    }

    private List<ApplicationDefinition> deployed(List<ApplicationDefinition> defined) {
        return Optional.ofNullable(records.get(defined.get(0).name()))
                .flatMap(record -> record.following(defined))
                .map(record -> record.endpoints(defined))
                .orElse(defined);
    }

    /** @param definitions the endpoints of each application, by name */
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
     * Returns the placeholder for an endpoint that has been stopped. Only a port of this machine is kept, because the
     * address of a stopped container may soon belong to another container. The options are kept because they name the
     * index files and the fallback, whose protection also applies to requests that wait for the endpoint.
     */
    private static ApplicationDefinition stopped(ApplicationDefinition endpoint) {
        Application application = endpoint.application();
        boolean ownPort = application.endpoint() == null && application.hasPort();
        // The creation time tells the load balancers that the placeholder stands for a container.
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
