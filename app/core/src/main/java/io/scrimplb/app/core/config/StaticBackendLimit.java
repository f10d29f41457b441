package io.scrimplb.app.core.config;

import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.proxy.transport.MemoryBudget;
import java.util.List;
import java.util.Optional;

/**
 * Limits the number of static backends to what fits in this process's heap. A configuration with too many is rejected
 * entirely. Dropping only the excess backends would be unsafe, because their requests could then match another
 * application's routes.
 */
public final class StaticBackendLimit {

    /** Heap used by a static backend with one domain and one address, after it has served its first requests. */
    private static final int BYTES = 12_000;

    /** The type of configuration document that defines a static backend. */
    public static final String KIND = DocumentSchema.STATIC_BACKENDS;

    /** Maximum number of static backends, rounded down to a multiple of 100. */
    public static final int MAX =
            (int) (MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory()) / BYTES / 100 * 100);

    private StaticBackendLimit() {}

    /** Returns an error message with a suggested fix if the count exceeds the limit. */
    public static Optional<String> refusal(long count) {
        return count <= MAX
                ? Optional.empty()
                : Optional.of(
                        count + " static backends do not fit into the memory of this load balancer, which has room for "
                                + MAX + "; raise limits.memory and any container memory limit, then restart the load"
                                + " balancer. Alternatively, remove some static backends");
    }

    /**
     * Checks the number of static backends in the configuration file.
     *
     * @throws ConfigException if it exceeds the limit
     */
    public static void check(LoadedConfig loaded) throws ConfigException {
        Optional<String> refusal =
                refusal(loaded.config().loadBalancer().staticBackends().size());
        if (refusal.isPresent()) {
            throw new ConfigException(List.of(SettingProblem.VALUE_INVALID.at(
                    ValueOrigin.DEFAULT, "load-balancer-config.static-backends", refusal.get())));
        }
    }
}
