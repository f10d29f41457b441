package io.scrimplb.app.routing;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Answers inquiries from members about how this load balancer routes an application. {@code scrimp add}, {@code
 * remove} and {@code reopen} send such inquiries. Thread-safe.
 */
public final class PlacementAnswers implements MembershipEvents {
    /**
     * Maximum number of members that may have an inquiry queued for the control thread. The limit bounds memory use: an
     * inquiry can be 60 kB, and the holder of a single join token can start many members.
     */
    private static final int MAX_WAITING = 32;

    private static final String FAILED =
            "the load balancer has failed to apply the change; please report the error shown in its log";

    private final Set<String> waiting = ConcurrentHashMap.newKeySet();
    private final ControlLoop control;
    private final GuardInquiries guards;
    private final BiConsumer<String, Placement> answers;

    /** @param answers sends an answer to the member with the given ID; must not block */
    public PlacementAnswers(ControlLoop control, GuardInquiries guards, BiConsumer<String, Placement> answers) {

        this.guards = guards;

        this.control = control;
        this.answers = answers;
    }

    /**
     * Answers a cluster member's question about how its application is routed. The question is dropped if too many are
     * waiting, or if the proxy has not yet applied the latest routes. A member that gets no answer asks again.
     */
    @Override
    public void inquired(Member member, Inquiry inquiry) {
        if (inquiry.question() == Inquiry.Question.CHECKING || inquiry.question() == Inquiry.Question.CHANGED) {
            return;
        }
        if ((member.role() == Role.BACKEND && waiting.size() >= MAX_WAITING) || !waiting.add(member.id())) {
            return;
        }
        if (inquiry.question() == Inquiry.Question.APPLIED) {
            answerWhenInForce(
                    member,
                    inquiry,
                    control.confirm()
                            .thenCompose(status -> control.ask(registry ->
                                    new Placement(inquiry.number(), Placement.State.FREE, registry.excessOf(member)))));
            return;
        }
        if (inquiry.question() != Inquiry.Question.ADDING
                && inquiry.question() != Inquiry.Question.SERVING
                && inquiry.question() != Inquiry.Question.REWRITING) {
            // Repeated requests are ignored until the change is in effect, to avoid reporting success too early.
            runOrFail(
                    member,
                    inquiry,
                    registry -> guards.answer(registry, member, inquiry)
                            .ifPresentOrElse(
                                    stored -> answerWhenInForce(member, inquiry, stored),
                                    () -> waiting.remove(member.id())));
            return;
        }
        // A busy control thread delays announcements. An answer that overtook them would describe the former target.
        runOrFail(member, inquiry, registry -> {
            waiting.remove(member.id());
            if (registry.spec().equals(control.spec())) {
                registry.placement(member, inquiry, this::isOpen)
                        .ifPresent(placement -> answers.accept(member.id(), placement));
            }
        });
    }

    private void runOrFail(Member member, Inquiry inquiry, Consumer<Registry> task) {
        control.runAfterAnnouncements(registry -> {
            if (control.failure().isEmpty()) {
                run(member, inquiry, task, registry);
                return;
            }
            // The member may just have announced the change that ends the failure.
            var unused = control.confirm().whenComplete((status, failure) -> {
                if (failure == null) {
                    control.runAfterAnnouncements(repaired -> run(member, inquiry, task, repaired));
                } else {
                    answer(member, failed(inquiry));
                }
            });
        });
    }

    private void run(Member member, Inquiry inquiry, Consumer<Registry> task, Registry registry) {
        try {
            task.accept(registry);
        } catch (RuntimeException | Error e) {
            answer(member, failed(inquiry));
            throw e;
        }
    }

    /** The change that {@link Inquiry.Question#APPLIED} asks about is saved already, so it cannot be refused. */
    private Placement failed(Inquiry inquiry) {
        return new Placement(
                inquiry.number(),
                inquiry.question() == Inquiry.Question.APPLIED ? Placement.State.FAULTY : Placement.State.REFUSED,
                List.of(control.failure().map(Problem::details).orElse(FAILED)));
    }

    private void answer(Member member, Placement answer) {
        waiting.remove(member.id());
        answers.accept(member.id(), answer);
    }

    /** The registry is ahead of the proxy, which is updated only several times a second. */
    private void answerWhenInForce(Member member, Inquiry inquiry, CompletableFuture<Placement> result) {
        CompletableFuture<Placement> inForce =
                result.thenCompose(answer -> control.confirm().thenApply(status -> answer));
        var unused =
                inForce.whenComplete((answer, failure) -> answer(member, failure == null ? answer : failed(inquiry)));
    }

    private boolean isOpen(ListenPort port) {
        return control.status().listeners().stream()
                .anyMatch(listener -> listener.bound() && listener.name().equals(port.toString()));
    }
}
