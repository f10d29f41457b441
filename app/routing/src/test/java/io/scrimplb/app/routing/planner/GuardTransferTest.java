package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.OTHER_ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A load balancer with an empty disk and the exported guards treats the definitions as the first one does. */
class GuardTransferTest {
    private final TestCluster cluster = new TestCluster();

    static Registry withExportedGuards(TestCluster cluster) {
        Registry other = cluster.restarted();
        other.setPolicy(cluster.policyInForce);
        GuardTransfer empty = other.guardTransfer();
        cluster.registry
                .guardTransfer()
                .exported()
                .forEach((route, guard) ->
                        empty.restoring(route, guard).ifPresent(change -> other.mergeGuards(List.of(change.after()))));
        return other;
    }

    private void run(Application... applications) {
        cluster.backend("one", applications).registry.spec();
    }

    private Registry rebuiltWith(Application... applications) {
        Registry other = withExportedGuards(cluster);
        other.applyView(cluster.currentView());
        cluster.announceTo(other, "one", Claims.UNLIMITED, applications);
        return other;
    }

    @Test
    void aFileThatIsOlderThanItsGuardStaysClosedUntilItGetsANewFilter() {
        Application restored = file("site", "a.test/", OTHER_ALLOW, 10);
        run(file("site", "a.test/", ALLOW, 20));
        run(restored);

        assertThat(Definitions.answer(rebuiltWith(restored).spec(), "a.test/")).isEqualTo("503");
        Application edited = file("site", "a.test/", "{\"allow\": \"10.0.0.0/8\"}", 30);
        assertThat(Definitions.answer(rebuiltWith(edited).spec(), "a.test/")).isEqualTo("site protected");
    }

    @Test
    void theFormerFilterOfAFormerDomainDoesNotCloseTheSite() {
        Application moved = file("site", "b.test/", OTHER_ALLOW, 20);
        run(file("site", "a.test/", ALLOW, 10));
        run(moved);

        assertThat(Definitions.answer(rebuiltWith(moved).spec(), "b.test/")).isEqualTo("site protected");
    }

    @Test
    void aRestoredRouteNamesTheHeirsThatHaveYetToArrive() {
        run(file("site", "a.test/", OPEN, 10), file("admin", "a.test/admin", ALLOW, 10));

        assertThat(rebuiltWith().plan().closedRoutes().values()).singleElement().satisfies(closed -> {
            assertThat(closed.holdsBack()).isTrue();
            assertThat(closed.effect()).contains("no longer protects site");
        });
    }
}
