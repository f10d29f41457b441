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
 * <p>Older containers are excluded if their filters differ. For example, after a user adds a password, an old container
 * without the password must not take over.
 *
 * <p>Clocks can differ between machines, so a container's age is judged as follows:
 *
 * <ul>
 * <li>If the load balancer's clock shows it to be clearly older, it is older.
 * <li>If that clock shows it to be clearly newer and it was announced promptly, it is newer.
 * <li>Otherwise, the machines' own clocks decide.
 * </ul>
 *
 * @param createdMillis the creation time by the machine's clock, in epoch milliseconds
 * @param observedMillis the creation time by a load balancer's clock, or 0 if unknown
 * @param filters the hashes of the filter settings. Equivalent settings can have different hashes
 * @param decidedAt the time of the last rollout decision before this record was made. A later promotion can admit an
 *     older container
 */
public record ContainerProtection(
        long createdMillis, @JsonInclude(NON_DEFAULT) long observedMillis, List<String> filters, long decidedAt) {
    /**
     * The margin of error for container creation times measured on a load balancer's clock. The error comes from the
     * time that announcements spend in transit.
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
     * Returns an updated copy based on the running containers. The recorded creation time never decreases, so deleting
     * the newest container does not readmit older containers.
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
     * Returns the record with the more recent rollout decision. Ties go to the newer container. Decisions take priority
     * so that a merge cannot undo an operator's rollback to an older container.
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
     * Returns whether the container's creation time is known on a load balancer's clock. If not, only the clock of the
     * container's machine is available, and that clock may be wrong.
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
