package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig.Store;
import io.scrimplb.io.UntrustedText;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The access filters that one load balancer has applied to all applications; see {@link DefaultsCheck}. Configuration files are
 * not shared, so this record also keeps the other load balancers from serving without the filters in that file.
 *
 * @param id identifies the load balancer and its disk
 * @param machine the name of the load balancer
 * @param hashes a hash of each filter from the file or the environment; empty if the operator has removed them
 * @param stampMillis when {@code hashes} last changed or the operator reopened the defaults, or 0 if never
 * @param places the filters by source, including the shared configuration
 * @param proxies the trusted proxies, if there were any and a configuration file was in use
 * @param updatedMillis when anything in this record last changed
 * @param reopenedMillis when the operator last reopened the defaults, or 0 if never
 */
public record FileDefaults(
        String id,
        String machine,
        List<String> hashes,
        long stampMillis,
        List<Place> places,
        @JsonInclude(NON_ABSENT) Optional<TrustedProxies> proxies,
        @JsonInclude(NON_DEFAULT) long updatedMillis,
        @JsonInclude(NON_DEFAULT) long reopenedMillis) {

    /**
     * The access filters of one source.
     *
     * @param origin as in {@link ApplicationDefaults.FilterSource}. Its ID is empty if the file is unknown
     * @param audiences whom the filters admit; empty if that is unknown
     * @param summary the filters in the operator's words
     * @param store where the document is kept; empty for other sources, and if that is unknown
     * @param lost whether the filters are gone, although their source has not withdrawn them
     */
    public record Place(
            Origin origin,
            List<String> hashes,
            List<Audience> audiences,
            String summary,
            @JsonInclude(NON_ABSENT) Optional<Store> store,
            boolean lost) {
        boolean isShared() {
            return origin.kind() == Origin.Kind.DOCUMENT;
        }

        boolean isIn(Store kind) {
            return store.equals(Optional.of(kind));
        }

        Place asLost() {
            return new Place(origin, hashes, audiences, summary, store, true);
        }

        Place withOrigin(Origin other) {
            return new Place(other, hashes, audiences, summary, store, lost);
        }

        /** Returns whether a source is an older state of the file that had these filters. */
        boolean isNewerThan(Origin file) {
            return file.kind() == Origin.Kind.FILE
                    && file.id().equals(origin.id())
                    && file.timeMillis() < origin.timeMillis();
        }

        String description() {
            String name = origin.id().isEmpty() ? "its configuration" : UntrustedText.printable(origin.id());
            return summary + " from " + (isShared() ? "the document " : "") + name;
        }
    }

    /**
     * The setting {@code trusted-proxies}. Without it, every client of such a proxy has the address of the proxy, and
     * passes an allow list that includes that address.
     *
     * @param file the configuration file that was in use
     * @param networks CIDR ranges or single addresses
     */
    public record TrustedProxies(Origin file, List<String> networks) {}

    /** In a tie, more protection wins. */
    public static final Comparator<FileDefaults> OLDEST_FIRST = Comparator.comparingLong(FileDefaults::updatedMillis)
            .thenComparingInt(defaults -> defaults.hashes().size())
            .thenComparing(FileDefaults::toString);

    /** Returns the entry of a load balancer that has never had such filters. */
    public static FileDefaults none(String id, String machine) {
        return new FileDefaults(id, machine, List.of(), 0, List.of(), Optional.empty(), 0, 0);
    }

    /**
     * Returns the entries that the load balancer with the given ID must obey. An entry is overruled by a later change in
     * that load balancer's own file, or in the file of a successor with the same name.
     */
    public static List<FileDefaults> binding(Collection<FileDefaults> all, String ownId) {
        return all.stream()
                .filter(entry -> !entry.id().equals(ownId))
                .filter(entry -> !entry.isOverruledAfter(entry.stampMillis(), all, ownId))
                .toList();
    }

    /** Returns whether a change as described in {@link #binding} was made after the given time. */
    boolean isOverruledAfter(long millis, Collection<FileDefaults> all, String ownId) {
        return all.stream()
                .anyMatch(later -> later.stampMillis() > Math.max(stampMillis, Math.min(millis, updatedMillis))
                        && (later.id().equals(ownId) || later.machine().equals(machine)));
    }

    public FileDefaults withMachine(String name) {
        return new FileDefaults(id, name, hashes, stampMillis, places, proxies, updatedMillis, reopenedMillis);
    }
}
