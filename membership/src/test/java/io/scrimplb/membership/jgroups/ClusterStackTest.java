package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.ProtocolVersions;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterStackTest extends ClusterTest {
    /** JGroups runs these timers on the real clock, so the test can only read their settings. */
    @ParameterizedTest
    @CsvSource({"LOAD_BALANCER, 400", "BACKEND, 1500"})
    void jGroupsGetsOurTimeLimitsInsteadOfItsDefaults(Role role, long joinMillis) throws Exception {
        ProtocolStack stack =
                open(spec(role, "one"), null, ProtocolVersions.OWN, seeds).stack();
        GMS views = stack.findProtocol(GMS.class);

        assertThat(views.getJoinTimeout()).isEqualTo(joinMillis);
        assertThat(views.getLeaveTimeout()).isEqualTo(1_000);
        assertThat(views.getViewAckCollectionTimeout()).isEqualTo(1_000);
        assertThat(stack.<VERIFY_SUSPECT2>findProtocol(VERIFY_SUSPECT2.class).getTimeout())
                .isEqualTo(450);
        assertThat(stack.<UNICAST3>findProtocol(UNICAST3.class).getConnCloseTimeout())
                .isEqualTo(5_000);
    }
}
