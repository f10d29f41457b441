package io.scrimplb.app.runtime.balancer;

import io.scrimplb.app.certificates.CertificateRegistry;
import io.scrimplb.app.monitoring.fleet.AdminStatus;
import io.scrimplb.app.process.Problem;
import io.scrimplb.app.process.Subject;
import io.scrimplb.app.process.Version;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The status that a load balancer's admin address shows. */
final class LoadBalancerStatus {
    private final long startNanos = System.nanoTime();
    private final boolean secured;
    private final CertificateRegistry certificates;

    /** @param secured whether the cluster has a secret */
    LoadBalancerStatus(boolean secured, CertificateRegistry certificates) {
        this.secured = secured;
        this.certificates = certificates;
    }

    /** @param withPaths replaces addresses in a text by the directories and sockets that are served there */
    AdminStatus adminStatus(
            ControlStatus control, ProxyEngine proxy, List<Problem> problems, UnaryOperator<String> withPaths) {
        Map<String, UpstreamCondition> conditions = new HashMap<>();
        proxy.traffic().conditions().forEach(condition -> conditions.put(condition.application(), condition));
        return new AdminStatus(
                Version.current(),
                "lb",
                Duration.ofNanos(System.nanoTime() - startNanos),
                secured,
                control.revision(),
                control.registry().members(),
                control.registry().applications().stream()
                        .map(application -> {
                            UpstreamCondition condition = conditions.get(application.name());
                            return condition == null ? application : application.with(condition);
                        })
                        .toList(),
                control.listeners(),
                certificates.status(),
                problems.stream()
                        .map(one -> new Problem(one.subject(), withPaths.apply(withName(one, control)), one.since()))
                        .toList());
    }

    /** The proxy knows an endpoint only by its address, with which its problems begin. */
    private static String withName(Problem problem, ControlStatus control) {
        return control.registry().applications().stream()
                .filter(application -> problem.subject().equals(Subject.application(application.name())))
                .flatMap(application -> application.endpoints().stream())
                .filter(endpoint ->
                        !endpoint.name().isEmpty() && problem.message().startsWith(endpoint.address() + " "))
                .findFirst()
                .map(endpoint -> problem.message() + " (the endpoint " + endpoint.name() + ")")
                .orElse(problem.message());
    }
}
