package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.transport.NettyTransport;
import io.scrimplb.membership.transport.SafeMessages;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.Lifecycle;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.util.AsyncExecutor;
import org.jgroups.util.ThreadPool;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Test;

class CodedChannelTest {
    /** Fails if a new version of JGroups has another such part. */
    @Test
    void itKnowsAllPartsThatJGroupsWouldInitialize() {
        SafeMessages.install();
        List<Class<?>> parts = new ArrayList<>();
        List.of(
                        NettyTransport.class,
                        SeedDiscovery.class,
                        PartitionMerger.class,
                        FailureDetector.class,
                        VERIFY_SUSPECT2.class,
                        NAKACK2.class,
                        UNICAST3.class,
                        STABLE.class,
                        GMS.class,
                        FRAG2.class)
                .forEach(protocol -> Util.forAllComponentTypes(protocol, (type, name) -> parts.add(type)));

        assertThat(parts)
                .filteredOn(Lifecycle.class::isAssignableFrom)
                .containsOnly(ThreadPool.class, AsyncExecutor.class);
    }
}
