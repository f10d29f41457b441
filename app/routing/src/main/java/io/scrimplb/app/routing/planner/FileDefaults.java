package io.scrimplb.app.routing.planner;

import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The access filters that the configuration file of one load balancer sets for all applications. Configuration files are
 * not shared, so this record keeps the other load balancers from serving without those filters.
 *
 * @param id identifies the load balancer and its disk
 * @param machine the name of the load balancer
 * @param keys the settings that define the filters, for messages
 * @param hashes a hash of each filter; empty if the operator has removed them
 * @param stampMillis when the load balancer noticed the change.
 */
public record FileDefaults(String id, String machine, List<String> keys, List<String> hashes, long stampMillis) {

    /** In a tie, more protection wins. */
    public static final Comparator<FileDefaults> OLDEST_FIRST = Comparator.comparingLong(FileDefaults::stampMillis)
            .thenComparingInt(defaults -> defaults.hashes().size())
            .thenComparing(FileDefaults::toString);

    /**
     * Returns the entries that the load balancer with the given ID must obey. An entry is overruled by a later change in
     * that load balancer's own file, or in the file of a successor with the same name.
     */
    public static List<FileDefaults> binding(Collection<FileDefaults> all, String ownId) {
        return all.stream()
                .filter(entry -> !entry.id().equals(ownId))
                .filter(entry -> all.stream()
                        .noneMatch(later -> later.stampMillis() > entry.stampMillis()
                                && (later.id().equals(ownId) || later.machine().equals(entry.machine()))))
                .toList();
    }

    /** Returns whether a load balancer has neither such filters in its own file, nor these in the shared configuration. */
    public boolean isMissingFrom(ApplicationDefaults own, SharedConfig shared) {
        return own.fileAccessHashes().isEmpty()
                && !shared.defaults().layer().accessHashes().containsAll(hashes);
    }
}
