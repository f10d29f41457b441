package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigProblem;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.proxy.transport.MemoryBudget;
import java.util.List;
import java.util.Optional;

/** How many static backends fit into the heap of this process. All or none are used: without one, its paths could fall to another. */
public final class StaticBackendLimit {

    /** One with a domain and an address, after its first requests. */
    private static final int BYTES = 12_000;

    /** The kind of the documents that count. */
    public static final String KIND = DocumentSchema.STATIC_BACKENDS;

    /** In whole hundreds. */
    public static final int MAX =
            (int) (MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory()) / BYTES / 100 * 100);

    private StaticBackendLimit() {}

    /** What is wrong with so many, and what helps; empty if they fit. */
    public static Optional<String> refusal(long count) {
        return count <= MAX
                ? Optional.empty()
                : Optional.of(
                        count + " static backends do not fit into the memory of this load balancer, which has room for "
                                + MAX + "; raise limits.memory and restart it, or remove some");
    }

    /** @throws ConfigException if those of the configuration file do not fit */
    public static void check(LoadedConfig loaded) throws ConfigException {
        Optional<String> refusal =
                refusal(loaded.config().loadBalancer().staticBackends().size());
        if (refusal.isPresent()) {
            throw new ConfigException(List.of(
                    new ConfigProblem(ValueOrigin.DEFAULT, "load-balancer-config.static-backends", refusal.get())));
        }
    }
}
