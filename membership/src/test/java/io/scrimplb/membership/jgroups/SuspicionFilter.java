package io.scrimplb.membership.jgroups;

import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * Keeps members in the view that are only slow. Heartbeats use real time, so a busy machine could otherwise remove a
 * member. It stands above the {@link FailureDetector}, which repeats a suspicion for as long as the member is silent.
 */
final class SuspicionFilter extends Protocol {
    private final Predicate<Address> mustStay;

    SuspicionFilter(Predicate<Address> mustStay) {
        this.mustStay = mustStay;
    }

    @Override
    public @Nullable Object up(Event event) {
        if (event.getType() != Event.SUSPECT) {
            return super.up(event);
        }
        List<Address> suspects = event.<Collection<Address>>arg().stream()
                .filter(mustStay.negate())
                .toList();
        return suspects.isEmpty() ? null : super.up(new Event(Event.SUSPECT, suspects));
    }
}
