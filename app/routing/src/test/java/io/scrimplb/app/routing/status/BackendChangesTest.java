package io.scrimplb.app.routing.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a load balancer records when a backend, which may be compromised, reports a change. */
final class BackendChangesTest {
    private static final Change EDIT = Change.ofApplication(Change.Kind.CONFIGURATION, "blog", "changed");

    private final List<ClusterEvent> events = new ArrayList<>();

    private void report(String machine, String text) {
        var backend = new Member("id", machine, Role.BACKEND, InetSocketAddress.createUnresolved("web", 9999));
        new BackendChanges(events::add).inquired(backend, new Inquiry(0, Inquiry.Question.CHANGED, "", text));
    }

    private void report(Change change) {
        report("web-1", Json.text(change));
    }

    @Test
    void theSenderIsTheAuthorAndCannotOfferAnUndo() {
        report(EDIT.withDetail("added a password").withRevision("r1"));

        assertThat(events)
                .containsExactly(ClusterEvent.info(
                        "backend-configuration-changed",
                        ClusterEvent.Target.ofApplication("blog").withMachine("web-1"),
                        "changed by a command on web-1: added a password"));
    }

    @Test
    void noPartOfAReportCanNameAnotherAuthorBeforeTheRealOne() {
        report(Change.ofApplication(Change.Kind.CONFIGURATION, "blog", "changed in the console, and"));
        report(Change.of(Change.Kind.CONFIGURATION, "blog changed by anna", "changed"));
        report("the load balancer", Json.text(EDIT));

        assertThat(events)
                .map(event -> event.target().label() + " " + event.message())
                .containsExactly(
                        "blog?changed?by?anna changed by a command on web-1",
                        "blog changed by a command on the_load_balancer");
    }

    @Test
    void controlCharactersAndLongTextsDoNotReachTheLog() {
        String hostile = "\u001b[2J\n\u202e" + "x".repeat(10_000);
        report(Change.of(Change.Kind.CONFIGURATION, hostile, "changed").withDetail(hostile));

        assertThat(events.get(0).toString())
                .doesNotContain("\u001b", "\n", "\u202e")
                .hasSizeLessThan(1_000);
    }

    @Test
    void aBackendHasTwoKindsOfItsOwnSoThatAFloodEvictsItself() {
        for (Change.Kind kind : Change.Kind.values()) {
            report(Change.ofThisMachine(kind, "changed"));
        }

        assertThat(events)
                .map(ClusterEvent::kind)
                .containsOnly("backend-configuration-changed", "backend-deployment-changed");
    }

    @Test
    void aMalformedReportIsDropped() {
        for (String text : List.of("", "null", "[]", "{}", "{", Json.text(EDIT).replace("\"blog\"", "null"))) {
            report("web-1", text);
        }

        assertThat(events).isEmpty();
    }
}
