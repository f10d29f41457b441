package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Remembers the filters of an application's newest container, so that older containers cannot bypass them. For example,
 * after a user adds a password, an old container without the password gets no requests. Immutable.
 *
 * @param createdMillis the container's creation time according to its host, in epoch milliseconds
 * @param observedMillis the creation time according to a load balancer's clock, or 0 if unknown
 * @param filters hashes of the filter settings, one for each known way of writing them
 * @param decidedAt when the operator had last promoted or rolled back a version. A later promotion lets an older
 *     container serve again
 */
public record ContainerProtection(
        long createdMillis, @JsonInclude(NON_DEFAULT) long observedMillis, List<String> filters, long decidedAt) {
    /**
     * The margin of error of {@code observedMillis}. It allows for network delay between the backend and the load
     * balancer.
     */
    private static final long MAX_DELAY_MILLIS = 10_000;

    /**
     * Equivalent filter settings can be written differently, which gives them different hashes. This limits how many
     * such hashes are remembered.
     */
    private static final int MAX_SPELLINGS = 4;

    public ContainerProtection {
        filters = filters.stream().distinct().limit(MAX_SPELLINGS).sorted().toList();
    }

    /**
     * Records the containers' filters and their latest creation time.
     *
     * @param containers the containers that define the application's current filters; must not be empty
     */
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
     * Returns a copy updated from the running containers. The recorded creation time never moves backward. Otherwise,
     * deleting the newest container could put an older container's outdated filters back into effect.
     *
     * @param present the state of the running containers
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
     * Returns the more up-to-date of two records. A more recent operator decision outranks a more recent container, so
     * that a rollback to an older container stays in effect.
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
     * Returns whether the container's creation time has been converted to a load balancer's clock. The unconverted time
     * is less reliable, because the clock of the container's machine may be wrong.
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
