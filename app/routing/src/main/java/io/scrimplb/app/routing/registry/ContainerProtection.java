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
 * <p>Older containers get no requests if their filters differ. For example, after a user adds a password, an old
 * container without the password must not take over.
 *
 * <p>Each machine reports creation times by its own clock, which may be wrong, so the load balancer also converts them
 * to its clock. Another container is compared with the remembered one as follows:
 *
 * <ul>
 * <li>It counts as older if its converted time is more than ten seconds earlier.
 * <li>It counts as newer if its converted time is more than ten seconds later, and it was announced soon after its
 * creation.
 * <li>In all other cases, the unconverted times are compared.
 * </ul>
 *
 * @param createdMillis the creation time by the machine's clock, in epoch milliseconds
 * @param observedMillis the creation time by a load balancer's clock, or 0 if unknown
 * @param filters the hashes of the filter settings, one for each way in which the same settings were written
 * @param decidedAt the time of the last rollout decision before this record was made. A promotion after this time can
 *     let an older container serve again
 */
public record ContainerProtection(
        long createdMillis, @JsonInclude(NON_DEFAULT) long observedMillis, List<String> filters, long decidedAt) {
    /**
     * The margin of error of {@code observedMillis}. A load balancer derives that time from the container's age as
     * stated in a backend's message, without knowing how long the message was in transit.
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
     * Creates a record with the creation time of the newest of the given containers.
     *
     * @param containers the containers whose filter settings the application currently uses; must not be empty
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
     * Returns a copy updated from the running containers. Containers created before the recorded time get no requests
     * if their filters differ. That time never decreases, so they stay excluded even if the newest container is
     * deleted.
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
     * Chooses between two records. The one made after the more recent rollout decision (such as a rollback) wins, and
     * in a tie, the one for the newer container. Always preferring the newer container would undo an operator's
     * rollback.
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
