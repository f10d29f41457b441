package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Remembers the filters and creation time of an application's newest container. Immutable.
 *
 * <p>Suppose a user recreates a container to add a password, while the old container still runs on another machine. The
 * old one must not take over if the new one fails. Any older container with different filters is therefore excluded.
 *
 * <p>Machine clocks may differ, so creation times are first compared on the load balancer's clock:
 *
 * <ul>
 * <li>A clearly older container is excluded.
 * <li>A clearly newer container is accepted if it was announced right after its creation.
 * <li>Otherwise, the times reported by the machines themselves are compared.
 * </ul>
 *
 * @param createdMillis the newest container's creation time on its machine's clock, in milliseconds since the epoch
 * @param observedMillis the creation time on a load balancer's clock, or 0 if unknown
 * @param filters one {@link Offer.Container#filtersHash} for each way in which containers have written these filters
 * @param decidedAt the value of {@link io.scrimplb.app.routing.rollout.RolloutState#decidedAt} when this record was
 *     made. An operator can admit an older container by promoting its version after that time
 */
public record ContainerProtection(
        long createdMillis, @JsonInclude(NON_DEFAULT) long observedMillis, List<String> filters, long decidedAt) {
    /**
     * How far apart two creation times on a load balancer's clock must be before one container counts as clearly older.
     * These times are imprecise, because they include the time that the announcement spent in transit.
     */
    private static final long MAX_DELAY_MILLIS = 10_000;

    /**
     * Maximum number of hashes kept in {@code filters}. There can be several, because containers may write equivalent
     * filters in different ways. A variant beyond this limit is treated as a different set of filters.
     */
    private static final int MAX_SPELLINGS = 4;

    public ContainerProtection {
        filters = filters.stream().distinct().limit(MAX_SPELLINGS).sorted().toList();
    }

    /** @param containers the containers that have the current filters; must not be empty */
    static ContainerProtection of(List<Offer.Container> containers, long decidedAt) {
        return new ContainerProtection(
                containers.stream()
                        .mapToLong(Offer.Container::createdMillis)
                        .max()
                        .orElseThrow(),
                containers.stream()
                        .mapToLong(Offer.Container::observedMillis)
                        .max()
                        .orElseThrow(),
                containers.stream().map(Offer.Container::filtersHash).toList(),
                decidedAt);
    }

    /**
     * Returns a copy updated with the filters of the containers now in use, {@code present}. The creation time never
     * decreases, so deleting the newest container does not make outdated ones acceptable again.
     */
    ContainerProtection followedBy(ContainerProtection present) {
        boolean sameFilters = !Collections.disjoint(filters, present.filters);
        return new ContainerProtection(
                Math.max(createdMillis, present.createdMillis),
                Math.max(observedMillis, present.observedMillis),
                sameFilters
                        ? Stream.concat(present.filters.stream(), filters.stream())
                                .toList()
                        : present.filters,
                sameFilters && present.createdMillis <= createdMillis ? decidedAt : present.decidedAt);
    }

    /**
     * Returns the more recent of two records. The one made after the operator's later rollout decision wins, and
     * container creation time only breaks ties. Otherwise, merging would undo a rollback to an older container.
     */
    static ContainerProtection later(ContainerProtection one, ContainerProtection other) {
        Comparator<ContainerProtection> order = Comparator.comparingLong(ContainerProtection::decidedAt)
                .thenComparingLong(ContainerProtection::createdMillis)
                .thenComparingLong(ContainerProtection::observedMillis);
        return order.compare(one, other) >= 0 ? one : other;
    }

    boolean keepsOut(Offer.Container container) {
        return isOlder(container) && !filters.contains(container.filtersHash());
    }

    /**
     * Returns whether the container's creation time is known on a load balancer's clock. If not, ages must be compared
     * using the clocks of the containers' machines, which may disagree.
     */
    boolean hasObservedTime() {
        return observedMillis != 0;
    }

    private boolean isOlder(Offer.Container container) {
        if (hasObservedTime() && container.observedMillis() != 0) {
            long laterByMillis = container.observedMillis() - observedMillis;
            if (laterByMillis < -MAX_DELAY_MILLIS) {
                return true;
            }
            if (laterByMillis > MAX_DELAY_MILLIS && container.wasNew()) {
                return false;
            }
        }
        return container.createdMillis() < createdMillis;
    }
}
