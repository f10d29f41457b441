package io.scrimplb.app.monitoring.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.process.TestProblems;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Load balancers that look every five seconds, one after the other, and hear what the others said. */
class IncidentTableTest {
    private static final Duration AFTER = Duration.ofSeconds(60);
    private static final int LOOK_SECONDS = 5;
    private static final TrackedProblem LOST = new TrackedProblem(
            IncidentKind.APPLICATION_LOST,
            "blog",
            TestProblems.inCondition(Subject.application("blog"), Problem.DOWN, "blog is down", "start it"));

    private final class Balancer {
        final String id;
        final IncidentTable table = new IncidentTable();
        boolean sees;
        boolean webhookIsAway;

        Balancer(String id) {
            this.id = id;
        }

        void look() {
            Map<String, Map<String, SharedIncident>> others = new HashMap<>(notes);
            others.remove(id);
            for (AlertMessage message : table.update(
                    id, sees ? List.of(LOST) : List.of(), others, new Reporters(Map.of(), Set.of()), AFTER, now)) {
                told.add(id + (message.ended().isPresent() ? " ended" : " began"));
                if (!webhookIsAway) {
                    table.delivered(message);
                }
            }
            notes.put(id, SharedIncident.read(SharedIncident.write(table.shared())));
        }
    }

    private final Map<String, Balancer> balancers = new LinkedHashMap<>();
    private final Map<String, Map<String, SharedIncident>> notes = new HashMap<>();
    private final List<String> told = new ArrayList<>();
    private Instant now = Instant.parse("2026-05-01T12:00:00Z");

    @BeforeEach
    void threeLoadBalancers() {
        for (String id : List.of("a", "b", "c")) {
            balancers.put(id, new Balancer(id));
        }
    }

    private void all(boolean see) {
        balancers.values().forEach(balancer -> balancer.sees = see);
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i += LOOK_SECONDS) {
            now = now.plusSeconds(LOOK_SECONDS);
            List.copyOf(balancers.values()).forEach(Balancer::look);
        }
    }

    private void die(String id) {
        balancers.remove(id);
        notes.remove(id);
    }

    @Test
    void aRestartIsNoIncident() {
        all(true);
        pass(50);
        all(false);
        pass(600);
        assertThat(told).isEmpty();
    }

    @Test
    void oneLoadBalancerTellsTheBeginAndTheEndOnce() {
        all(true);
        pass(3600);
        assertThat(told).containsExactly("a began");
        all(false);
        pass(3600);
        assertThat(told).containsExactly("a began", "a ended");
    }

    @Test
    void aShortRecoveryIsNoEnd() {
        all(true);
        pass(100);
        all(false);
        pass(20);
        all(true);
        pass(100);
        assertThat(told).containsExactly("a began");
    }

    @Test
    void theSameIncidentCanComeBackAtOnce() {
        all(true);
        pass(100);
        all(false);
        pass(35);
        all(true);
        pass(100);
        assertThat(told).containsExactly("a began", "a ended", "a began");
    }

    @Test
    void anIncidentThatOnlyOneSeesIsToldByThatOne() {
        balancers.get("c").sees = true;
        pass(100);
        balancers.get("c").sees = false;
        pass(100);
        assertThat(told.get(0)).isEqualTo("c began");
        assertThat(told).hasSize(2).last().asString().endsWith("ended");
    }

    @Test
    void itLastsAsLongAsOneSeesIt() {
        all(true);
        pass(100);
        balancers.get("a").sees = false;
        balancers.get("b").sees = false;
        pass(600);
        assertThat(told).containsExactly("a began");
    }

    @Test
    void anotherOneTellsTheEndIfTheFirstHasDied() {
        all(true);
        pass(100);
        die("a");
        pass(100);
        all(false);
        pass(100);
        assertThat(told).containsExactly("a began", "b ended");
    }

    @Test
    void anotherOneTellsItIfTheFirstDiesBeforeAWebhookAccepts() {
        balancers.get("a").webhookIsAway = true;
        all(true);
        pass(200);
        die("a");
        pass(100);
        assertThat(told).containsExactly("a began", "b began");
    }

    @Test
    void aNewLoadBalancerDoesNotTellItAgain() {
        all(true);
        pass(100);
        Balancer fresh = new Balancer("0");
        fresh.sees = true;
        balancers.put("0", fresh);
        pass(200);
        all(false);
        pass(200);
        assertThat(told).hasSize(2).first().isEqualTo("a began");
    }

    @Test
    void nothingIsRememberedForEver() {
        all(true);
        pass(100);
        all(false);
        pass(1000);
        assertThat(balancers.values())
                .allSatisfy(one -> assertThat(one.table.shared()).isEmpty());
    }

    @Test
    void anIncidentThatWasSavedWithoutACodeIsRead() {
        String line = "{'kind':'APPLICATION_LOST','subject':'blog','object':'application blog','severity':'ERROR',"
                + "'summary':'blog is down','state':'TOLD','seen':true,"
                + "'since':'2026-05-01T12:00:00Z','over':'1970-01-01T00:00:00Z'}";

        SharedIncident incident = SharedIncident.read(line.replace('\'', '"')).get(LOST.key());

        assertThat(incident.tracked().problem().sentence()).isEqualTo("blog is down");
    }

    @Test
    void anIncidentThatReturnsAfterTheClockWasSetBackIsToldOnce() {
        all(true);
        pass(100);
        all(false);
        pass(60);
        now = now.minus(Duration.ofDays(1));
        all(true);
        pass(200);
        assertThat(told).containsExactly("a began", "a ended", "a began");
    }
}
