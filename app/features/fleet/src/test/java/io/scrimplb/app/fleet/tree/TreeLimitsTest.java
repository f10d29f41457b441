package io.scrimplb.app.fleet.tree;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The limits of an invitation hold at every level of a tree. */
class TreeLimitsTest {

    private final SimulatedLevel top = new SimulatedLevel("top");
    private final SimulatedLevel rack = new SimulatedLevel("rack");
    private final SimulatedLevel host = new SimulatedLevel("host");

    @Test
    void aLimitedBackendBehindUnlimitedChildrenGetsNoOtherDomainByTakingAName() {
        top.cluster.backend("web", http("blog", "blog.test", "guest.test"));
        host.cluster.limited("guest", token("guest.test"), http("blog", "guest.test"));
        host.announceTo(rack);
        rack.announceTo(top);

        assertThat(rack.announcement().applications())
                .singleElement()
                .matches(blog -> Objects.requireNonNull(blog.branch()).limited());
        assertThat(top.cluster.membersAt("blog.test")).containsExactly("web");
    }
}
