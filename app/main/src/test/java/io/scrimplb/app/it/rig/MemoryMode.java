package io.scrimplb.app.it.rig;

import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.util.OptionalLong;

/** The memory settings under which the floods run a load balancer. */
public enum MemoryMode {
    /** The default on a machine of 256 MB. */
    SMALL(128, 0),
    /** The default in a container of 192 MB. */
    CONTAINER(144, 192),
    /** The default on a machine of 512 MB, and in a container of 256 MB. */
    SHIPPED(192, 256),
    /** A configured limit that is equal to the limit of the container. */
    WHOLE_CONTAINER(192, 192);

    public final long bytes;

    /** The limit of the control group in which the process runs where the machine has one, or 0 for no group. */
    private final long groupBytes;

    MemoryMode(long megabytes, long groupMegabytes) {
        this.bytes = megabytes << 20;
        this.groupBytes = groupMegabytes << 20;
    }

    /** Prepares the rig for its next process, and returns the plan that the launcher would choose for that process. */
    public MemoryPlan prepare(Rig rig) throws IOException {
        OptionalLong configured = this == WHOLE_CONTAINER ? OptionalLong.of(bytes) : OptionalLong.empty();
        return groupBytes > 0 && rig.confineNext(groupBytes)
                ? MemoryPlan.ofContainer(Role.LOAD_BALANCER, configured, groupBytes)
                : MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(bytes), 0);
    }
}
