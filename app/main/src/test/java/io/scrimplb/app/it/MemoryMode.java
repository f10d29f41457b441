package io.scrimplb.app.it;

import io.scrimplb.app.core.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.util.OptionalLong;

/** The memory settings under which the floods run a load balancer. */
enum MemoryMode {
    /** The default on a machine of 256 MB. */
    SMALL(128),
    /** The default on a machine of 512 MB. It runs in a control group of that limit, where the machine has one. */
    SHIPPED(192);

    final long bytes;

    MemoryMode(long megabytes) {
        this.bytes = megabytes << 20;
    }

    /** Prepares the rig for its next process, and returns the plan that the launcher would choose for that process. */
    MemoryPlan prepare(Rig rig) throws IOException {
        return this == SHIPPED && rig.confineNext(bytes)
                ? MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.of(bytes), bytes)
                : MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(bytes), 0);
    }
}
