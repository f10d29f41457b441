package io.scrimplb.app.it.access;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.it.access.Intent.Defect;
import io.scrimplb.app.it.access.Intent.Definition;
import io.scrimplb.app.it.access.Route.Url;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One look at an {@link Installation} that should be calm, for all rules of {@link ProtectionIT}. */
final class Inspection {
    /** The response header that tells which {@link Definition#revision} has served a request. */
    static final String REVISION_HEADER = "x-revision";

    private final Intent intent;
    private final Members members;
    private final ContainerHosts containers;
    private final Strangers strangers;
    private final Map<String, JsonNode> statuses = new LinkedHashMap<>();
    private final Set<Url> answering = ConcurrentHashMap.newKeySet();

    /** Fetches the status of each running load balancer. */
    Inspection(Intent intent, Members members, ContainerHosts containers, Strangers strangers) throws Exception {
        this.intent = intent;
        this.members = members;
        this.containers = containers;
        this.strangers = strangers;
        for (String balancer : members.runningBalancers()) {
            statuses.put(balancer, members.status(balancer));
        }
    }

    /** Returns one of the rules that do not hold yet. */
    Optional<String> complaint() {
        List<Url> pages =
                intent.urls().stream().filter(url -> url.equals(url.page())).toList();
        return strangers
                .checkAll(pages, this::complaintAbout)
                .or(() -> strangers.checkAll(members.runningBalancers(), strangers::visitAll));
    }

    /** Returns the URLs that {@link #complaint} has found to be served as they are defined, by all load balancers. */
    Set<Url> answering() {
        return answering;
    }

    /** Returns the names of the applications that any load balancer lists. */
    Set<String> applications() {
        return statuses.values().stream()
                .flatMap(status -> status.path("applications").valueStream())
                .map(application -> application.path("name").asText())
                .collect(Collectors.toSet());
    }

    Optional<String> missingMember() {
        long expected =
                Stream.of("lb1", "lb2", "backend").filter(members::isRunning).count();
        return statuses.values().stream()
                .map(status -> status.path("members"))
                .filter(all -> all.valueStream()
                                .filter(member -> !member.toString().contains("\"away\""))
                                .count()
                        != expected)
                .map(all -> "the members do not find each other: " + all)
                .findFirst();
    }

    private Optional<String> complaintAbout(Url url) {
        Optional<Definition> expected = intent.definitionFor(url);
        Optional<Definition> own = expected.filter(definition -> intent.isInForce(definition.route())
                && definition.route().home().equals(url));
        int answers = 0;
        for (String balancer : statuses.keySet()) {
            Optional<Reply> reply = strangers.get(balancer, url, Key.OFFICE, true);
            String seen = "%s at %s gives its user %s".formatted(url, balancer, reply);
            boolean answered = expected.isPresent() && isFrom(expected.get(), url, reply);
            boolean due = expected.isPresent()
                    && containers.isRunning(url.site() + url.site())
                    && !intent.mayRefuse(balancer, url, expected.get());
            if (!answered && due) {
                return Optional.of("rule 5: " + seen + ", although nothing should keep it from " + expected.get());
            }
            if (!answered && own.filter(this::isOk).isPresent()) {
                return Optional.of("rule 3: " + seen + ", although the status has no problem with " + own.get());
            }
            if (reply.filter(page -> isOutdated(url, page)).isPresent()) {
                return Optional.of("a definition that is gone is still served: " + seen);
            }
            if (due && intent.isPublic(url)) {
                Optional<Reply> anonymous = strangers.get(balancer, url, Key.OUTSIDE, false);
                if (!isFrom(expected.get(), url, anonymous)) {
                    return Optional.of("rule 5: %s is public, but %s gives %s".formatted(url, balancer, anonymous));
                }
            }
            answers += answered ? 1 : 0;
        }
        if (answers == statuses.size()
                && intent.isInForce(expected.orElseThrow().route())) {
            answering.add(url);
        }
        return own.filter(definition -> !isOk(definition) && !isNamed(definition))
                .map(definition -> "rule 4: no problem names " + definition);
    }

    static boolean isFrom(Definition definition, Url url, Optional<Reply> reply) {
        Url received = definition.route().stripsPrefix() ? url.stripped() : url;
        return reply.filter(page -> hasRevisionOf(definition, page))
                .filter(page -> page.body().equals(url.site() + url.site() + " " + received.path()))
                .isPresent();
    }

    private static boolean hasRevisionOf(Definition definition, Reply reply) {
        return String.valueOf(definition.revision()).equals(reply.headers().get(REVISION_HEADER));
    }

    /** An invalid file may keep any content that it had before. */
    private boolean isOutdated(Url url, Reply reply) {
        return reply.status() == 200
                && intent.definitions().stream()
                        .filter(definition -> definition.route().matches(url))
                        .noneMatch(definition -> intent.has(definition.route(), Defect.INVALID)
                                || (intent.isInForce(definition.route()) && hasRevisionOf(definition, reply)));
    }

    /** As in {@code scrimp status}, an application is ok if it has an endpoint, and no load balancer has a problem with it. */
    boolean isOk(Definition definition) {
        return statuses.values().stream()
                        .anyMatch(status -> !Admin.endpoints(status, definition.name(), false)
                                .isEmpty())
                && problems()
                        // That warning is no excuse for refusing a request.
                        .filter(problem -> !problem.path("code").asText().equals("public-has-no-effect"))
                        .noneMatch(
                                problem -> problem.at("/subject/name").asText().equals(definition.name()));
    }

    private boolean isNamed(Definition definition) {
        String name = "(?s).*(?<![\\w.-])" + definition.name() + "(?![\\w.-]).*";
        return problems()
                .filter(problem -> !problem.path("code").asText().equals("protection-lost"))
                .anyMatch(problem -> problem.at("/subject/name").asText().equals(definition.name())
                        || problem.path("message").asText().matches(name));
    }

    Stream<JsonNode> problems() {
        return statuses.keySet().stream().flatMap(this::problemsAt);
    }

    Stream<JsonNode> problemsAt(String balancer) {
        return statuses.get(balancer).path("problems").valueStream();
    }
}
