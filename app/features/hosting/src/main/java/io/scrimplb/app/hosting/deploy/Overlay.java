package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.SleepConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Adjusts the user's application definitions to reflect runtime state. For example, a deploy may have moved an
 * application to another port, or an idle application may have been stopped. Load balancers see the adjusted
 * definitions. Immutable.
 *
 * @param awake the sleep-enabled applications that are currently serving
 * @param starting the sleep-enabled applications that are waiting to pass a health check
 * @param restarts how often a deploy has restarted each application in place. The number is announced, so that the
 *     load balancers drop the application's cached responses
 */
public record Overlay(
        Map<String, DeployRecord> records,
        Map<String, Extras> extras,
        Set<String> awake,
        Set<String> starting,
        Map<String, Integer> restarts) {
    /**
     * The overlay used at startup, before any runtime state is known. It assumes that applications configured to stop
     * when idle ({@code sleep-after}) are currently stopped.
     */
    public static final Overlay NONE = new Overlay(Map.of(), Map.of(), Set.of(), Set.of(), Map.of());

    /**
     * Placeholder port for a stopped application that has no port of its own. This is the discard port (RFC 863), and
     * no requests are sent to it.
     */
    private static final int UNUSED_PORT = 9;

    /**
     * Additional endpoints that exist only during a deploy.
     *
     * @param standby new endpoints, announced so that load balancers can test them
     * @param hidden endpoints that are not announced to load balancers, but must stay reachable for health checks or
     *     unfinished requests
     * @param kept a placeholder endpoint that keeps the application's routes in place while there are no real endpoints
     * @param gate the only containers to announce
     */
    record Extras(
            List<Application> standby, List<Application> hidden, Optional<Application> kept, Optional<Gate> gate) {
        Extras(List<Application> standby, List<Application> hidden, Optional<Application> kept) {
            this(standby, hidden, kept, Optional.empty());
        }

        static final Extras NONE = new Extras(List.of(), List.of(), Optional.empty());
    }

    /**
     * The endpoints of all applications, with this overlay applied.
     *
     * @param hidden unannounced endpoints that must stay reachable for health checks or unfinished requests
     */
    public record Result(List<Application> announced, List<Application> hidden) {}

    /**
     * Returns the settings for stopping an idle application. Returns empty unless all endpoints have the same sleep
     * settings.
     */
    static Optional<SleepConfig> sleepOf(List<Application> endpoints) {
        return endpoints
                .get(0)
                .sleep()
                .filter(first ->
                        endpoints.stream().allMatch(endpoint -> endpoint.sleep().equals(Optional.of(first))));
    }

    /**
     * Returns whether the endpoint has an address. A stopped container has none, and neither does an application that
     * only serves a fixed response.
     */
    static boolean hasAddress(Application endpoint) {
        return endpoint.hasPort() || endpoint.local().isPresent();
    }

    private List<Application> deployed(List<Application> defined) {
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
    public Result apply(Map<String, List<Application>> definitions) {
        Result result = new Result(new ArrayList<>(), new ArrayList<>());
        definitions.forEach((name, defined) -> add(name, defined, result));
        extras.forEach((name, extra) -> extra.kept()
                .filter(unused -> !definitions.containsKey(name))
                .ifPresent(last -> result.announced().add(stopped(last))));
        return result;
    }

    /**
     * Returns whether the definition of a container without an address may be announced beside the application's other
     * definitions. The labels of a container on trial, or of one that was set aside, must have no effect.
     */
    public boolean admitsIdle(Application definition) {
        return extras.getOrDefault(definition.name(), Extras.NONE)
                .gate()
                .map(gate -> gate.admits(definition))
                .orElseGet(() -> !ContainerName.of(definition.endpointName()).isSetAside());
    }

    private void add(String name, List<Application> defined, Result to) {
        Extras extra = extras.getOrDefault(name, Extras.NONE);
        List<Application> endpoints = deployed(defined);
        if (defined.get(0).isContainer()) {
            endpoints = ContainerRoles.announced(
                    extra.gate().map(gate -> gate.among(defined)).orElse(defined));
            // The others are being checked, or are finishing their requests.
            Set<String> shown =
                    endpoints.stream().map(Application::endpointName).collect(Collectors.toSet());
            defined.stream()
                    .filter(endpoint -> !shown.contains(endpoint.endpointName()))
                    .forEach(to.hidden()::add);
        }
        boolean sleeps = sleepOf(defined).isPresent();
        boolean missing =
                (sleeps || extra.kept().isPresent()) && endpoints.stream().noneMatch(Overlay::hasAddress);
        if (missing || (sleeps && !awake.contains(name))) {
            to.announced().add(stopped(endpoints.isEmpty() ? extra.kept().orElseThrow() : endpoints.get(0)));
            to.hidden().addAll(starting.contains(name) ? endpoints : List.of());
        } else {
            Integer count = restarts.get(name);
            endpoints.forEach(
                    endpoint -> to.announced().add(count == null ? endpoint : endpoint.asInstance(count.toString())));
            to.announced().addAll(extra.standby());
        }
        to.hidden().addAll(extra.hidden());
    }

    /**
     * Returns the placeholder that we announce to the load balancers while an endpoint is stopped. A stopped
     * container's address is omitted, because another container may reuse it.
     */
    private static Application stopped(Application endpoint) {
        boolean ownPort = endpoint.endpoint() == null && endpoint.hasPort();
        return endpoint.at(
                        ownPort ? endpoint.applicationPort() : UNUSED_PORT, NamedEndpoint.of(Application.STOPPED, null))
                .withoutLocal();
    }
}
