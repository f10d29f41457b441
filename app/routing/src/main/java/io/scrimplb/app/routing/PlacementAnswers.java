package io.scrimplb.app.routing;

import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.ClosedPath;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Answers members that ask what this load balancer does with an application, as {@code scrimp add} and {@code scrimp remove} do. Thread-safe. */
public final class PlacementAnswers implements MembershipEvents {
    /** Members whose question waits for the control thread. Each can have 60 kB, and a token can bring many members. */
    private static final int MAX_WAITING = 32;

    private static final String FAILED =
            "the paths were not reopened, because of a bug; please report the error in the log of the load balancer";

    private final Set<String> waiting = ConcurrentHashMap.newKeySet();
    private final ControlLoop control;
    private final ClosedPathService closedPaths;
    private final BiConsumer<String, Placement> answers;

    /** @param answers gets an answer for a member's id; must not block */
    public PlacementAnswers(ControlLoop control, ClosedPathService closedPaths, BiConsumer<String, Placement> answers) {
        this.closedPaths = closedPaths;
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
            if (inquiry.question() == Inquiry.Question.REOPENING) {
                reopen(registry, member, inquiry);
                return false;
            }
            waiting.remove(member.id());
            if (registry.spec().equals(control.spec())) {
                registry.placement(member, inquiry, this::isOpen)
                        .ifPresent(placement -> answers.accept(member.id(), placement));
            }
            return false;
        });
    }

    /**
     * Handles {@code scrimp remove} for closed paths. The member stays in {@code waiting} until the change is on disk,
     * so that repeating its question does not produce a premature answer.
     */
    private void reopen(Registry registry, Member member, Inquiry inquiry) {
        Optional<List<ClosedPath>> removals = registry.removals(member, inquiry.application());
        if (removals.isEmpty()) {
            waiting.remove(member.id());
            return;
        }
        CompletableFuture<List<String>> notes = removals.get().isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : closedPaths
                        .remove(removals.get())
                        .thenApply(stored -> stored.missing().isEmpty() ? List.of() : List.of(stored.message()));
        var unused = notes.whenComplete((lines, failure) -> {
            waiting.remove(member.id());
            answers.accept(
                    member.id(),
                    failure == null
                            ? new Placement(inquiry.number(), Placement.State.FREE, List.of(), lines)
                            : new Placement(inquiry.number(), Placement.State.REFUSED, List.of(), List.of(FAILED)));
        });
    }

    private boolean isOpen(ListenPort port) {
        return control.status().listeners().stream()
                .anyMatch(listener -> listener.bound() && listener.name().equals(port.toString()));
    }
}
