package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Member;
import io.scrimplb.proxy.telemetry.CacheUsage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Drops an application's cached responses on every load balancer of the cluster. Backends cannot ask for that, because
 * the cluster delivers the messages of {@link Peers} only between load balancers. Thread-safe.
 */
public final class CachePurges implements Feature {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Question<String, Answer> QUESTION =
            new Question<>("cache-purge", Codec.TEXT, Codec.of(Answer.class));

    /** @param dropped empty if the load balancer has no cache for the application */
    private record Answer(Optional<CacheUsage> dropped) {}

    /**
     * The result of a purge.
     *
     * @param dropped what each load balancer with a cache for the application has dropped, by its name
     * @param unanswered the names of the load balancers that may still serve the old responses
     */
    public record Result(Map<String, CacheUsage> dropped, List<String> unanswered) {}

    private final Function<String, Optional<CacheUsage>> purgeHere;
    private final Peers peers;
    private final Roster roster;
    private final Worker worker = Worker.named("cache-purge");

    /** @param purgeHere purges an application on this load balancer, or returns empty if it has no cache here */
    public CachePurges(Function<String, Optional<CacheUsage>> purgeHere, Peers peers, Roster roster) {
        this.purgeHere = purgeHere;
        this.peers = peers;
        this.roster = roster;
    }

    @Override
    public void open(FeatureContext context) {
        peers.answer(QUESTION, worker, (from, application) -> new Answer(purgeHere.apply(application)));
    }

    /** Blocks until all load balancers have answered, for up to five seconds. */
    public Result purge(String application) {
        Optional<PeerView> view = peers.view();
        Map<String, String> names = view.map(PeerView::displayNames).orElse(Map.of());
        // A suspected load balancer is asked too, because it may well be serving.
        List<String> others = view.map(PeerView::others).orElse(List.of()).stream()
                .filter(member -> !roster.isOrchestrator(member))
                .map(Member::id)
                .toList();
        // One that was shut down has lost its cache, whereas one that vanished may only be cut off from us.
        Set<String> unanswered = new TreeSet<>(roster.unreachable());

        Map<String, CacheUsage> dropped = new TreeMap<>();
        String self = view.map(known -> names.get(known.self().id())).orElse("this");
        purgeHere.apply(application).ifPresent(usage -> dropped.put(self, usage));
        try (Worker timers = Worker.named("fleet-ask")) {
            Map<String, Answer> answers =
                    peers.ask(QUESTION, others, application, TIMEOUT, timers).join();
            for (String id : others) {
                String name = names.getOrDefault(id, id);
                Answer answer = answers.get(id);
                if (answer == null) {
                    unanswered.add(name);
                } else {
                    answer.dropped.ifPresent(usage -> dropped.put(name, usage));
                }
            }
        }
        return new Result(dropped, List.copyOf(unanswered));
    }

    @Override
    public void close() {
        worker.close();
    }
}
