package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.registry.EndpointLabels;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What the admin API tells about the cluster, for commands that show it. Immutable.
 *
 * @param backend whether a backend tells it, which knows only what it offers itself
 * @param unanswered load balancers that did not say what they know
 */
public record StatusView(
        boolean backend,
        List<App> applications,
        List<Member> members,
        List<ReportedProblem> problems,
        List<String> unanswered) {
    private static final String FIT = "fit";

    /**
     * Traffic of the last seconds.
     *
     * @param requests per second
     * @param errors per second
     * @param median seconds; NaN without requests
     * @param p99 seconds that 99 % of the requests do not exceed; NaN without requests
     */
    public record Figures(double requests, double errors, double median, double p99, int inFlight) {
        static Figures of(JsonNode node) {
            return new Figures(
                    node.path("requests-per-second").asDouble(),
                    node.path("errors-per-second").asDouble(),
                    node.path("p50-seconds").asDouble(Double.NaN),
                    node.path("p99-seconds").asDouble(Double.NaN),
                    node.path("in-flight").asInt());
        }
    }

    /**
     * An endpoint.
     *
     * @param address or its name, if it has one
     * @param state {@code fit}, or what speaks against it, such as {@code unhealthy}
     * @param why in a few words; empty if the state says it all
     */
    public record Endpoint(String member, String address, String state, String why, Figures figures) {
        /** Whether clients get its answers, at once or after a wait. */
        public boolean fit() {
            return state.equals(FIT) || isHeld();
        }

        /** Whether it sleeps, or restarts in a deploy. */
        public boolean isHeld() {
            return state.equals(EndpointFact.HELD.label()) || state.equals(EndpointFact.SLEEPING.label());
        }

        /** Whether it is out of use for another reason than its version. */
        public boolean troubled() {
            return !fit() && !state.equals(EndpointFact.WAITING.label());
        }

        public String text() {
            return why.isEmpty() ? state : state + " (" + why + ")";
        }
    }

    /**
     * An application. On a backend it has an endpoint only while it sleeps.
     *
     * @param causes errors per second that the load balancers answered themselves, by their cause such as {@code
     *     connect-failed}
     * @param versions one sentence about each version that does not simply serve
     * @param problems those that are about it, the worst first
     */
    public record App(
            String name,
            List<String> domains,
            List<Endpoint> endpoints,
            Figures figures,
            Map<String, Double> causes,
            List<String> versions,
            List<ReportedProblem> problems) {
        /** An application with one version and no problem. */
        public App(
                String name,
                List<String> domains,
                List<Endpoint> endpoints,
                Figures figures,
                Map<String, Double> causes) {
            this(name, domains, endpoints, figures, causes, List.of(), List.of());
        }

        /** Its name as a backend shows it. */
        public String nameAtBackend() {
            return endpoints.isEmpty() ? name : name + " (sleeping)";
        }

        public long fit() {
            return endpoints.stream().filter(Endpoint::fit).count();
        }
    }

    public record Member(String name, String role, String address, String state) {}

    /** The fields are those of {@link Problem}. */
    public record ReportedProblem(String object, boolean error, String summary, String message, String condition) {
        public String sentence() {
            return Problem.sentence(summary, message);
        }
    }

    /**
     * Reads an answer of the API.
     *
     * @param all an object with the lists {@code applications}, {@code members} and {@code problems}
     */
    public static StatusView read(boolean backend, JsonNode all) {
        List<ReportedProblem> problems = new ArrayList<>();
        for (JsonNode problem : all.path("problems")) {
            problems.add(new ReportedProblem(
                    problem.path("object").asText(),
                    problem.path("severity").asText().equals(Problem.Severity.ERROR.label()),
                    problem.path("summary").asText(),
                    problem.path("message").asText(),
                    problem.path("condition").asText()));
        }
        Map<String, List<ReportedProblem>> byObject =
                problems.stream().collect(Collectors.groupingBy(ReportedProblem::object));
        List<App> applications = new ArrayList<>();
        for (JsonNode application : all.path("applications")) {
            List<Endpoint> endpoints = new ArrayList<>();
            for (JsonNode endpoint : application.path("endpoints")) {
                endpoints.add(new Endpoint(
                        endpoint.path("member").asText(),
                        endpoint.path("name").asText(shown(endpoint)),
                        endpoint.path("state").asText(FIT),
                        endpoint.path("why").asText(),
                        Figures.of(endpoint)));
            }
            String name = application.path("name").asText();
            applications.add(new App(
                    name,
                    texts(application.path(backend ? "routes" : "domains")),
                    endpoints,
                    Figures.of(application),
                    causes(application.path("errors")),
                    versions(application.path("versions")),
                    byObject.getOrDefault(Subject.application(name).toString(), List.of())));
        }
        List<Member> members = new ArrayList<>();
        for (JsonNode member : all.path("members")) {
            members.add(new Member(
                    member.path("name").asText(),
                    member.path("role").asText(),
                    member.path("address").asText(),
                    member.path("state").asText()));
        }
        return new StatusView(backend, applications, members, problems, texts(all.path("unanswered")));
    }

    private static String shown(JsonNode endpoint) {
        String address = endpoint.path("address").asText();
        return endpoint.path("label").asText(EndpointLabels.ofUnknown(address));
    }

    private static List<String> versions(JsonNode list) {
        List<String> sentences = new ArrayList<>();
        for (JsonNode version : list) {
            if (version.path("state").asText().equals(RolloutPlan.Role.SERVING.label())) {
                continue;
            }
            String progress = version.path("progress").asText();
            sentences.add(ApplicationVersion.of(version.path("version").asText()) + " "
                    + version.path("why").asText() + (progress.isEmpty() ? "" : "; " + progress));
        }
        return sentences;
    }

    private static Map<String, Double> causes(JsonNode errors) {
        Map<String, Double> causes = new TreeMap<>();
        errors.fields()
                .forEachRemaining(
                        cause -> causes.put(cause.getKey(), cause.getValue().asDouble()));
        return causes;
    }

    private static List<String> texts(JsonNode list) {
        List<String> texts = new ArrayList<>();
        list.forEach(text -> texts.add(text.asText()));
        return texts;
    }
}
