package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.Explanation.CertificateStep;
import io.scrimplb.proxy.explain.Explanation.EndpointStep;
import io.scrimplb.proxy.explain.Explanation.Fate;
import io.scrimplb.proxy.explain.Explanation.FilterStep;
import io.scrimplb.proxy.explain.Explanation.ListenerStep;
import io.scrimplb.proxy.explain.Explanation.RouteStep;
import io.scrimplb.proxy.explain.Explanation.UpstreamStep;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The response of {@code /api/v1/explain}. See {@link Explanation} for the meaning of the fields.
 *
 * @param served whether the client reaches an application after any redirects
 * @param requests the original request, followed by one request per redirect
 */
public record ExplainReport(boolean served, List<Request> requests, List<String> advice) {
    private static final double THOUSAND = 1000;

    /**
     * @param steps the explanation of each request; must not be empty
     * @param advice hints to append to the hints from the steps
     * @param labels maps an endpoint's address to its display name
     */
    static ExplainReport of(List<Explanation> steps, List<String> advice, UnaryOperator<String> labels) {
        Stream<String> adviceOfSteps = steps.stream().flatMap(step -> step.advice().stream());
        return new ExplainReport(
                steps.get(steps.size() - 1).isServed(),
                steps.stream().map(step -> Request.of(step, labels)).toList(),
                Stream.concat(adviceOfSteps, advice.stream()).toList());
    }

    public record Request(
            String url,
            Result result,
            Optional<ListenerStep> listener,
            Optional<Certificate> certificate,
            List<Filter> filters,
            Optional<RouteStep> route,
            List<RouteStep> otherRoutes,
            Optional<Balancing> application) {
        static Request of(Explanation step, UnaryOperator<String> labels) {
            Fate fate = step.fate();
            return new Request(
                    step.url(),
                    new Result(fate.kind(), fate.status(), fate.text(), fate.location()),
                    step.listener(),
                    step.certificate().map(Certificate::of),
                    step.filters().stream().map(Filter::of).toList(),
                    step.route(),
                    step.otherRoutes(),
                    step.upstream().map(upstream -> Balancing.of(upstream, labels)));
        }
    }

    /** @param status the HTTP status if the load balancer generates the response itself; otherwise 0 */
    public record Result(
            Fate.Kind kind,
            @JsonInclude(Include.NON_DEFAULT) int status,
            String message,
            Optional<String> location) {}

    public record Certificate(String name, List<String> hosts, Instant notAfter, boolean valid) {
        static Certificate of(CertificateStep step) {
            return new Certificate(step.name(), step.names(), step.expires(), step.isValid());
        }
    }

    /** The level at which a filter is configured. */
    public enum Owner {
        LISTENER,
        APPLICATION
    }

    public record Filter(String name, Owner of, String effect, boolean passes) {
        static Filter of(FilterStep step) {
            Owner owner = step.ofApplication() ? Owner.APPLICATION : Owner.LISTENER;
            return new Filter(step.name(), owner, step.effect(), step.passes());
        }
    }

    /**
     * Describes how an endpoint would be chosen.
     *
     * @param name the application's name
     */
    public record Balancing(String name, String balance, String choice, int waiting, List<Endpoint> endpoints) {
        static Balancing of(UpstreamStep step, UnaryOperator<String> labels) {
            List<Endpoint> endpoints = step.endpoints().stream()
                    .map(endpoint -> Endpoint.of(endpoint, labels.apply(endpoint.address())))
                    .toList();
            return new Balancing(step.application(), step.policy(), step.choice(), step.waiting(), endpoints);
        }
    }

    /**
     * An endpoint as the balancing policy sees it.
     *
     * @param target the display name: a directory, a socket or the address
     * @param rating the name and value of the metric that the policy compares; at most one entry
     * @param share the fraction of requests that the endpoint receives, from 0 to 1
     */
    public record Endpoint(
            String address,
            String target,
            String member,
            int weight,
            int inFlight,
            Optional<Integer> maxInFlight,
            @JsonInclude(Include.NON_DEFAULT) Map<String, Double> rating,
            boolean candidate,
            Optional<Double> share,
            List<Objection> objections) {
        static Endpoint of(EndpointStep step, String target) {
            return new Endpoint(
                    step.address(),
                    target,
                    step.member(),
                    step.weight(),
                    step.inFlight(),
                    step.limit().stream().boxed().findAny(),
                    step.rating()
                            .map(rating -> Map.of(rating.measure().label(), rounded(rating.value())))
                            .orElse(Map.of()),
                    step.candidate(),
                    step.share().stream().mapToObj(ExplainReport::rounded).findAny(),
                    step.objections().stream()
                            .map(objection -> new Objection(objection.fact(), objection.reason(), objection.since()))
                            .toList());
        }
    }

    public record Objection(String condition, String reason, Optional<Instant> since) {}

    private static double rounded(double value) {
        return Math.round(value * THOUSAND) / THOUSAND;
    }
}
