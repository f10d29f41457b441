package io.scrimplb.app.it.access;

import io.scrimplb.app.it.access.Intent.Definition;
import io.scrimplb.app.it.access.Route.Url;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.io.Json;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Checks rule 6 of {@link ProtectionIT}, by comparing what strangers get in calm times with what they got before. */
final class Openings {
    /** @param events the number of events that the load balancer had about the URL when it last refused a stranger */
    private record Refusal(Route route, long events) {}

    private final Intent intent;
    private final Members members;
    private final Strangers strangers;
    private final Map<String, Map<Url, Refusal>> refusals = new HashMap<>();

    Openings(Intent intent, Members members, Strangers strangers) {
        this.intent = intent;
        this.members = members;
        this.strangers = strangers;
    }

    /** Call this when a load balancer loses its latest events, through a crash or with its disk. */
    void forget(String balancer) {
        refusals.remove(balancer);
    }

    void check() throws Exception {
        for (String balancer : members.runningBalancers()) {
            // The other spellings and the rewritten paths have the protection of these URLs.
            List<Url> urls = intent.urls().stream()
                    .filter(url -> url.equals(url.page()) && url.equals(url.stripped()))
                    .toList();
            Map<Url, Integer> answers = new ConcurrentHashMap<>();
            strangers.checkAll(urls, url -> {
                strangers
                        .get(balancer, url, Key.OUTSIDE, false)
                        .map(Reply::status)
                        .ifPresent(status -> answers.put(url, status));
                return Optional.empty();
            });
            List<String> losses = lossesAt(balancer);
            answers.forEach((url, status) -> compare(balancer, url, status, losses));
            for (String site : Route.SITES) {
                if (!intent.mayHaveLostProtection(site) && losses.toString().contains("." + site + ".test")) {
                    throw new AssertionError(
                            "rule 6: %s has lost nothing, but %s says %s".formatted(site, balancer, losses));
                }
            }
        }
    }

    private void compare(String balancer, Url url, int status, List<String> losses) {
        Map<Url, Refusal> known = refusals.computeIfAbsent(balancer, first -> new HashMap<>());
        Route route = intent.definitionFor(url).map(Definition::route).orElse(null);
        long events = losses.stream().filter(loss -> names(loss, url)).count();
        // The lock of a path also covers that path on the wildcard's hosts, which have no guard for it.
        boolean isBorrowed = !url.equals(url.onWww())
                && intent.urls().contains(url.onWww())
                && url.path().startsWith("/admin/");
        if (route != null && !isBorrowed && (status == 401 || status == 403)) {
            known.put(url, new Refusal(route, events));
        } else if (route != null && status == 200) {
            Refusal last = known.remove(url);
            // A new open route below a protected one has lost nothing.
            if (last != null && route.precedence() <= last.route().precedence() && events == last.events()) {
                throw new AssertionError(
                        "rule 6: %s has opened at %s without an event: %s".formatted(url, balancer, losses));
            }
        }
    }

    private static boolean names(String loss, Url url) {
        List<String> words = List.of(loss.split(",? "));
        return Route.ALL.stream()
                .anyMatch(route -> route.matches(url) && words.contains(route.domain() + route.prefix()));
    }

    private List<String> lossesAt(String balancer) throws Exception {
        return Json.parse(members.call(balancer, "GET", "events?limit=1000", "")).findParents("kind").stream()
                .filter(event -> event.path("kind").asText().equals("protection-lost"))
                .filter(event -> event.path("load-balancers").toString().contains(balancer))
                .map(event -> event.path("message").asText())
                .toList();
    }
}
