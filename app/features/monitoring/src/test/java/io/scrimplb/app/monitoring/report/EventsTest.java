package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.monitoring.report.MonitoredBalancer.ALL_EVENTS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.io.Json;
import io.scrimplb.testing.TestClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Events of one and of several load balancers. */
final class EventsTest {
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Map<String, MonitoredBalancer> fleet = MonitoredBalancer.join(network, "lb-a", "lb-b");

    @AfterEach
    void close() {

        fleet.values().forEach(balancer -> balancer.view.close());
    }

    private void happens(String balancer, String message) {
        fleet.get(balancer)
                .events
                .add(ClusterEvent.info("problem-began", ClusterEvent.Target.named("listener 80"), message));
    }

    private JsonNode events(EventQuery query) {
        return fleet.get("lb-a").view.read(FleetPart.EVENTS, Json.text(query)).path("events");
    }

    @Test
    void whatBothHaveSeenIsOneEventAndTheNewestIsTheLast() {
        happens("lb-a", "first");
        happens("lb-b", "second");
        happens("lb-a", "second");
        happens("lb-b", "third");

        JsonNode events = events(ALL_EVENTS);

        assertThat(events.findValuesAsText("message")).containsExactly("first", "second", "third");
        assertThat(events.path(1).path("load-balancers").toString()).isEqualTo("[\"lb-b\",\"lb-a\"]");
        assertThat(events(new EventQuery(
                                Instant.parse(events.path(1).path("time").asText()), Integer.MAX_VALUE, ""))
                        .findValuesAsText("message"))
                .as("after the second one, which the other load balancer saw later")
                .containsExactly("third");
    }

    @Test
    void aChangeIsListedOnceEvenIfALoadBalancerLearnsOfItMuchLater() {
        var change = new ClusterEvent(
                ClusterEvent.Severity.INFO, "configuration-changed", ClusterEvent.Target.named("blog"), "added", "r1");
        var early = new EventLog(Clock.fixed(Instant.EPOCH.plusSeconds(1), ZoneOffset.UTC));
        var late = new EventLog(Clock.fixed(Instant.EPOCH.plusSeconds(3600), ZoneOffset.UTC));
        early.add(change);
        late.add(new ClusterEvent(change.severity(), change.kind(), change.target(), "changed", "r1"));

        assertThat(EventMerge.merge(Map.of("a", early.since(ALL_EVENTS), "b", late.since(ALL_EVENTS)), ALL_EVENTS))
                .extracting(merged -> merged.event().message())
                .containsExactly("added");
    }

    @Test
    void anEventKeepsTheTitleOfItsApplicationWhetherThatIsComingPresentOrGone() {
        EventLog log = new EventLog(new TestClock());
        ClusterEvent.Target cloud = ClusterEvent.Target.ofApplication("cloud");

        log.add(ClusterEvent.info("configuration-changed", cloud, "added"));
        log.setTitles(Map.of("cloud", "drive.example.com"));
        log.add(ClusterEvent.info("configuration-changed", cloud, "changed"));
        log.setTitles(Map.of());
        log.add(ClusterEvent.info("application-gone", cloud.withLabel("drive.example.com"), "is gone"));
        log.add(ClusterEvent.info("configuration-changed", cloud, "removed"));
        assertThat(log.since(ALL_EVENTS).findValuesAsText("label")).containsOnly("drive.example.com");

        log.setTitles(Map.of("cloud", "other.example.com"));
        assertThat(log.since(ALL_EVENTS).findValuesAsText("label"))
                .startsWith("drive.example.com", "drive.example.com", "drive.example.com");
    }

    @Test
    void theOldestEventMakesRoomAndTimesAreUnique() {
        EventLog log = new EventLog(Clock.fixed(Instant.EPOCH, ZoneOffset.UTC));
        for (int i = 0; i < EventLog.CAPACITY + 5; i++) {
            log.add(ClusterEvent.info("problem-began", ClusterEvent.Target.named("listener 80"), "m" + i));
        }

        JsonNode events = log.since(ALL_EVENTS);

        assertThat(events).hasSize(EventLog.CAPACITY);
        assertThat(events.path(0).path("message").asText()).isEqualTo("m5");
        assertThat(events.findValuesAsText("time")).doesNotHaveDuplicates();
    }

    @Test
    void anApplicationThatChangesAllTheTimeDoesNotRemoveWhatOperatorsDid() {
        EventLog log = new EventLog(Clock.fixed(Instant.EPOCH, ZoneOffset.UTC));
        log.add(ClusterEvent.info(
                "configuration-changed",
                new ClusterEvent.Target("applications/blog", "blog", "blog", ""),
                "changed by alice"));
        for (int i = 0; i < 2 * EventLog.CAPACITY; i++) {
            log.add(ClusterEvent.info("version-started", ClusterEvent.Target.ofApplication("noisy"), "version " + i));
        }

        assertThat(log.since(ALL_EVENTS)).hasSize(EventLog.CAPACITY);
        assertThat(log.since(ALL_EVENTS).path(0).path("message").asText()).isEqualTo("changed by alice");
    }

    @Test
    void eventsFromAClockThatWasAheadDoNotStayInTheFuture() {
        TestClock clock = new TestClock();
        EventLog log = new EventLog(clock);
        clock.advance(Duration.ofDays(365));
        log.add(ClusterEvent.info("problem-began", ClusterEvent.Target.named("dns"), "first"));
        clock.advance(Duration.ofDays(-365));

        log.add(ClusterEvent.info("problem-ended", ClusterEvent.Target.named("dns"), "second"));

        assertThat(log.since(ALL_EVENTS).findValuesAsText("message")).containsExactly("first", "second");
        assertThat(log.changed().orElseThrow()).isBefore(clock.instant().plusSeconds(1));
    }

    @Test
    void theNewestEventsOfAnApplicationIncludeTheChangesOfItsDocument() {
        fleet.get("lb-a")
                .events
                .add(ClusterEvent.info("application-appeared", ClusterEvent.Target.ofApplication("blog"), "too old"));
        fleet.get("lb-b")
                .events
                .add(ClusterEvent.info(
                        "configuration-changed",
                        new ClusterEvent.Target("applications/blog", "blog", "blog", ""),
                        "changed"));
        fleet.get("lb-a")
                .events
                .add(ClusterEvent.info("application-lost", ClusterEvent.Target.ofApplication("blog"), "lost"));
        happens("lb-b", "of something else");

        assertThat(events(new EventQuery(Instant.EPOCH, 2, "application blog")).findValuesAsText("message"))
                .containsExactly("changed", "lost");
    }

    @Test
    void aChangeOfTheConfigurationNamesItsAuthorAndTheFirstLookIsNoNews() {
        ConfigurationChanges changes = new ConfigurationChanges(fleet.get("lb-a").events);
        Configuration first = Configuration.EMPTY.with(revision("r1", "alice", ""));
        changes.accept(first);
        assertThat(events(ALL_EVENTS)).isEmpty();

        changes.accept(first.with(revision("r2", "bob", "less load")));

        assertThat(fleet.get("lb-a").events.since(ALL_EVENTS).findValuesAsText("message"))
                .containsExactly("changed by bob: less load");
    }

    @Test
    void aLoadBalancerThatHasMissedRevisionsDoesNotGuessWhatTheLastOneChanged() {
        var key = new DocumentKey("static-backends", "nas");
        Revision added = Revision.of(key, List.of(), Optional.of("{\"port\": 80}"), "alice", Instant.EPOCH, "");
        Revision changed = Revision.of(key, List.of(added), Optional.of("{\"port\": 81}"), "bob", Instant.EPOCH, "");
        ConfigurationChanges changes = new ConfigurationChanges(fleet.get("lb-a").events);
        changes.accept(Configuration.EMPTY);

        changes.accept(Configuration.EMPTY.with(changed));

        assertThat(fleet.get("lb-a").events.since(ALL_EVENTS).findValuesAsText("message"))
                .containsExactly("changed by bob");
    }

    private static Revision revision(String id, String author, String comment) {
        return new Revision(
                id,
                new DocumentKey("applications", "blog"),
                1,
                List.of(),
                Optional.of("{}"),
                author,
                Instant.EPOCH,
                comment);
    }

    @Test
    void aChangeThatLostAgainstAConcurrentOneIsReportedOnce() {
        ConfigurationChanges changes = new ConfigurationChanges(fleet.get("lb-a").events);
        Revision winner = revision("r1", "alice", "");
        Revision loser = Revision.of(winner.key(), List.of(), Optional.empty(), "bob", Instant.EPOCH, "");
        changes.accept(Configuration.EMPTY.with(winner));

        for (Revision current : List.of(winner, revision("r2", "alice", ""))) {
            changes.accept(
                    new Configuration(new TreeMap<>(Map.of(winner.key(), new Document(current, List.of(loser))))));
        }

        assertThat(events(ALL_EVENTS).findValuesAsText("kind"))
                .containsExactly("configuration-change-lost", "configuration-changed");
    }
}
