package io.scrimplb.app.routing;

import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Answers members that ask what this load balancer does with an application, as {@code scrimp add} does. Thread-safe. */
public final class PlacementAnswers implements MembershipEvents {
    /** Members whose question waits for the control thread. Each can have 60 kB, and a token can bring many members. */
    private static final int MAX_WAITING = 32;

    private final Set<String> waiting = ConcurrentHashMap.newKeySet();
    private final ControlLoop control;
    private final BiConsumer<String, Placement> answers;

    /** @param answers gets an answer for a member's id; must not block */
    public PlacementAnswers(ControlLoop control, BiConsumer<String, Placement> answers) {
        this.control = control;
        this.answers = answers;
    }

    /** Stays silent while the proxy is behind the registry, or too many ask. The member asks again. */
    @Override
    public void inquired(Member member, Inquiry inquiry) {
        if ((member.role() == Role.BACKEND && waiting.size() >= MAX_WAITING) || !waiting.add(member.id())) {
            return;
        }
        var unused = control.change(registry -> {
            waiting.remove(member.id());
            if (registry.spec().equals(control.spec())) {
                registry.placement(member, inquiry, this::isOpen)
                        .ifPresent(placement -> answers.accept(member.id(), placement));
            }
            return false;
        });
    }

    private boolean isOpen(ListenPort port) {
        return control.status().listeners().stream()
                .anyMatch(listener -> listener.bound() && listener.name().equals(port.toString()));
    }
}
