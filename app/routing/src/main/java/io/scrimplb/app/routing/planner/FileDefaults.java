package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig.Store;
import io.scrimplb.io.UntrustedText;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The access filters that one load balancer has applied to all applications; see {@link DefaultsCheck}. This record also
 * keeps another load balancer from serving without the filters of this one's file, if it has not adopted them.
 *
 * @param id identifies the load balancer and its disk
 * @param machine the name of the load balancer
 * @param hashes a hash of each filter from the file or the environment that is meant for all load balancers
 * @param stampMillis when the file or the environment last gained a kind of restriction; 0 if never
 * @param places the filters by source, including the shared configuration
 * @param proxies the trusted proxies, if there were any and a configuration file was in use
 * @param updatedMillis when anything in this record last changed
 * @param reopenedMillis when the operator last reopened the defaults, or 0 if never
 * @param acceptedMillis the filters that other load balancers have gained up to this stamp do not bind this one
 * @param endings the filters that the operator has ended at this load balancer, newest first
 */
public record FileDefaults(
        String id,
        String machine,
        List<String> hashes,
        long stampMillis,
        List<Place> places,
        @JsonInclude(NON_ABSENT) Optional<TrustedProxies> proxies,
        @JsonInclude(NON_DEFAULT) long updatedMillis,
        @JsonInclude(NON_DEFAULT) long reopenedMillis,
        @JsonInclude(NON_DEFAULT) long acceptedMillis,
        @JsonInclude(NON_EMPTY) List<Protection> endings) {

    /**
     * The access filters of one source.
     *
     * @param origin as in {@link ApplicationDefaults.FilterSource}. Its ID is empty if the file is unknown
     * @param summary the filters in the operator's words
     * @param store where the document is kept; empty for other sources, and if that is unknown
     * @param lost whether the filters are gone, although the operator has not ended them
     * @param protections the restrictions among the filters; empty in a record from before state format 4
     */
    public record Place(
            Origin origin,
            List<String> hashes,
            String summary,
            @JsonInclude(NON_ABSENT) Optional<Store> store,
            boolean lost,
            Optional<List<Protection>> protections) {
        boolean isShared() {
            return origin.kind() == Origin.Kind.DOCUMENT;
        }

        boolean isIn(Store kind) {
            return store.equals(Optional.of(kind));
        }

        static Layer layerOf(Origin source) {
            return switch (source.kind()) {
                case DOCUMENT -> Layer.OVERRIDE;
                case CONFIGURATION -> Layer.ENVIRONMENT;
                case FILE, CONTAINER, LEASE -> Layer.DEFINITION;
            };
        }

        /** Returns the restrictions. Of an earlier record's filters, only the summary tells whether they are any. */
        List<Protection> recorded() {
            return protections.orElseGet(() -> hashes.stream()
                    .filter(hash -> lost || !StoredGuard.isOnlyDenyLists(summary))
                    .map(hash ->
                            Protection.of(Restriction.unknown(layerOf(origin), hash, summary), "", origin.timeMillis()))
                    .toList());
        }

        Place withLost(List<Protection> entries) {
            String lostSummary = entries.stream()
                    .map(entry -> entry.restriction().summary())
                    .distinct()
                    .collect(Collectors.joining(" and "));
            return new Place(origin, hashes, lostSummary, store, true, Optional.of(entries));
        }

        Place without(Predicate<Protection> unwanted) {
            List<Protection> rest =
                    recorded().stream().filter(unwanted.negate()).toList();
            return new Place(origin, hashes, summary, store, lost, Optional.of(rest));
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
        return new FileDefaults(id, machine, List.of(), 0, List.of(), Optional.empty(), 0, 0, 0, List.of());
    }

    public FileDefaults withMachine(String name) {
        return new FileDefaults(
                id, name, hashes, stampMillis, places, proxies, updatedMillis, reopenedMillis, acceptedMillis, endings);
    }

    FileDefaults withEndings(List<Protection> entries, long stamp) {
        return new FileDefaults(
                id, machine, hashes, stampMillis, places, proxies, stamp, reopenedMillis, acceptedMillis, entries);
    }
}
