package io.scrimplb.app.routing.condition;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ApplicationUsage.EndpointRole;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.proxy.MemberReports;
import io.scrimplb.proxy.UpstreamUsage;
import io.scrimplb.proxy.health.Hold;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Translates a backend's drain or pause request for the proxy, and builds the reply from the proxy's traffic counts.
 * Thread-safe.
 *
 * @param versions looks up each version's rollout state by upstream name
 */
record UsageAnswers(MemberReports endpoints, Function<String, Map<String, VersionState>> versions) {
    static Map<String, Hold> holds(DrainRequest request) {
        Map<String, Hold> holds = new HashMap<>();
        request.holds()
                .forEach((name, mode) -> holds.put(
                        name,
                        switch (mode) {
                            case WATCH, CANARY, SWITCH -> Hold.NONE;
                            case PAUSE -> Hold.PAUSED;
                            case SLEEP -> Hold.SLEEPING;
                            case START_FAILED -> Hold.START_FAILED;
                        }));
        return holds;
    }

    /**
     * Returns whether the backend needs frequent traffic reports. Pausing an application or switching endpoints cannot
     * proceed without these reports.
     */
    static boolean isUrgent(DrainRequest request) {
        return request.holds().containsValue(HoldMode.PAUSE) || request.holds().containsValue(HoldMode.SWITCH);
    }

    /** Returns the names of a backend's applications that are being deployed or woken up. */
    List<String> held(String handle, DrainRequest request) {
        List<String> names = new ArrayList<>();
        endpoints.usage(handle, request.holds().keySet()).forEach((name, found) -> {
            HoldMode mode = request.holds().get(name);
            if (mode == HoldMode.PAUSE || mode == HoldMode.SWITCH || (mode == HoldMode.SLEEP && found.waiting() > 0)) {
                names.add(name);
            }
        });
        return names;
    }

    /**
     * Builds a traffic report for each application named in a backend's drain request.
     *
     * <p>As a side effect, probes the standby endpoints of applications that are being deployed. These endpoints get no
     * client traffic yet, so a probe is needed to report whether they work.
     */
    Map<String, ApplicationUsage> to(String handle, DrainRequest request) {
        Set<String> names = new HashSet<>(request.holds().keySet());
        request.applications().forEach(drained -> names.add(Application.nameIn(drained)));
        Set<String> deployed = request.holds().entrySet().stream()
                .filter(hold -> hold.getValue() == HoldMode.CANARY || hold.getValue() == HoldMode.SWITCH)
                .map(Map.Entry::getKey)
                .sorted()
                .limit(ApplicationUsage.MAX_DEPLOYS)
                .collect(Collectors.toSet());
        endpoints.tryStandbys(handle, deployed);
        Map<String, ApplicationUsage> usage = new HashMap<>();
        endpoints
                .usage(handle, names)
                .forEach((name, found) -> usage.put(
                        name,
                        new ApplicationUsage(
                                found.waiting(),
                                found.activity(),
                                found.endpoints().stream().map(UsageAnswers::of).toList(),
                                deployed.contains(name) ? versions.apply(found.upstream()) : Map.of(),
                                found.drained())));
        return usage;
    }

    private static ApplicationUsage.OfEndpoint of(UpstreamUsage.OfEndpoint endpoint) {
        return new ApplicationUsage.OfEndpoint(
                endpoint.name(),
                EndpointRole.valueOf(endpoint.role().name()),
                endpoint.works(),
                endpoint.requests(),
                endpoint.streams());
    }
}
