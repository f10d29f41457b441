package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The filters that were last in force for an application in containers, and the age of the newest container that had them.
 *
 * <p>The labels of a container cannot change, so its definition is as old as the container, however often it is stopped and started. A
 * container that was created earlier and has other filters is therefore never a new definition, even if the load balancer has not seen it
 * before. This also holds for a container on another machine, which could otherwise serve without protection as soon as the protected
 * machine fails.
 *
 * <p>The clocks of two machines may differ, so creation times are first compared by the clock of the load balancer. A container that is
 * clearly the earlier one by that clock stays out. One that is clearly the later one is accepted if it was new when it was announced. In all
 * other cases the clocks of the machines decide. Immutable.
 *
 * @param createdMillis when that container was created, in ms since 1970 by the clock of its machine
 * @param observedMillis the same by the clock of a load balancer; 0 if it is not known
 * @param filters the {@link Offer.Container#filtersHash} of each spelling of those filters that has been seen
 * @param decidedAt the {@link io.scrimplb.app.routing.rollout.RolloutState#decidedAt} when it was recorded. A person's later decision for the
 *     version of an older container lets that container in
 */
public record ContainerProtection(
        long createdMillis, @JsonInclude(NON_DEFAULT) long observedMillis, List<String> filters, long decidedAt) {
    /** An observed time is too late by as long as the announcement was on its way, so smaller differences prove nothing. */
    private static final long MAX_DELAY_MILLIS = 10_000;

    /** Filters count as the same if they differ only in logging, for example. Further spellings are treated as other filters. */
    private static final int MAX_SPELLINGS = 4;

    public ContainerProtection {
        filters = filters.stream().distinct().limit(MAX_SPELLINGS).sorted().toList();
    }

    /** @param containers those with the filters in force; not empty */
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

    /** Returns this record updated with what is in force now. The age stays when the newest container goes. */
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

    /** Chooses between the records of two load balancers. The decision comes first, because a roll-back leads to an older container. */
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
     * Whether a load balancer has recorded the creation time by its own clock. If not, even a container that is created now may seem older,
     * because the clock of its machine may be behind.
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
