package io.scrimplb.app.routing;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.api.OverrideCleaner;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.DefaultsCheck;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.InquiryAnswer;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.wire.WireLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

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

    /** Maximum number of applications that a note names. */
    private static final int MAX_LISTED = 5;

    private static final String FAILED =
            "the change was not saved, because of a bug; please report the error shown in the load balancer's log";

    private final Set<String> waiting = ConcurrentHashMap.newKeySet();
    private final ControlLoop control;
    private final GuardTable guards;
    private final FileDefaultsTable defaults;
    private final Supplier<OverrideCleaner> overrides;
    private final Reopenings reopenings;
    private final Damage damage;
    private final BiConsumer<String, Placement> answers;

    /** Learns on the control thread what a command at this load balancer is about to reopen. */
    public interface Reopenings {
        /** @param routes named as in their guards */
        void reopening(Collection<Route> routes);

        /** @param plan the plan in which applications are still closed for lack of the filters for all applications */
        void reopeningDefaults(Plan plan);
    }

    /** The state of a load balancer whose saved guards are damaged beyond repair. Thread-safe. */
    public interface Damage {
        /** The argument of {@code scrimp reopen} that accepts the loss. */
        String SUBJECT = "damaged";

        boolean exists();

        /** The future completes once the applications are served without the lost guards. */
        CompletableFuture<?> accept();
    }

    /** @param answers sends an answer to the member with the given ID; must not block */
    public PlacementAnswers(
            ControlLoop control,
            GuardTable guards,
            FileDefaultsTable defaults,
            Supplier<OverrideCleaner> overrides,
            Reopenings reopenings,
            Damage damage,
            BiConsumer<String, Placement> answers) {
        this.overrides = overrides;
        this.guards = guards;
        this.defaults = defaults;
        this.reopenings = reopenings;
        this.damage = damage;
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
            var applied = new Placement(inquiry.number(), Placement.State.FREE, List.of());
            answerWhenInForce(member, inquiry, CompletableFuture.completedFuture(applied));
            return;
        }
        if (inquiry.question() != Inquiry.Question.ADDING
                && inquiry.question() != Inquiry.Question.SERVING
                && inquiry.question() != Inquiry.Question.REWRITING) {
            control.runAfterAnnouncements(registry -> release(registry, member, inquiry));
            return;
        }
        // A busy control thread delays announcements. An answer that overtook them would describe the former target.
        control.runAfterAnnouncements(registry -> {
            waiting.remove(member.id());
            if (registry.spec().equals(control.spec())) {
                registry.placement(member, inquiry, this::isOpen)
                        .ifPresent(placement -> answers.accept(member.id(), placement));
            }
        });
    }

    /**
     * Changes guards after a member has run {@code scrimp remove} or {@code scrimp reopen}.
     *
     * <p>The answer is sent once the change is on disk and in effect. Repeated requests are ignored until then, to avoid reporting
     * success too early.
     */
    private void release(Registry registry, Member member, Inquiry inquiry) {
        InquiryAnswer.GuardChange change = registry.guardChange(member, inquiry).orElse(null);
        if (change == null) {
            waiting.remove(member.id());
            return;
        }
        boolean reopens =
                inquiry.question() == Inquiry.Question.REOPENING || inquiry.question() == Inquiry.Question.UNDOING;
        if (reopens && registry.isSelf(member)) {
            reopenings.reopening(change.guards().stream().map(Guard::route).toList());
        }
        CompletableFuture<Placement> stored = reopenDefaults(registry, member, inquiry)
                .or(() -> reopenDamaged(registry, member, inquiry))
                .orElseGet(() -> store(change, inquiry));
        if (inquiry.question() == Inquiry.Question.REMOVING && clearsOverridesFor(member, registry)) {
            boolean mayEdit = !registry.isLimited(member);
            stored = stored.thenCompose(
                    answer -> Worker.callOnce("clear-override", () -> clearOverride(member, mayEdit, inquiry, answer)));
        }
        answerWhenInForce(member, inquiry, stored);
    }

    /** The registry is ahead of the proxy, which is updated only several times a second. */
    private void answerWhenInForce(Member member, Inquiry inquiry, CompletableFuture<Placement> result) {
        CompletableFuture<Placement> inForce =
                result.thenCompose(answer -> control.change(registry -> false).thenApply(status -> answer));
        var unused = inForce.whenComplete((answer, failure) -> {
            waiting.remove(member.id());
            answers.accept(
                    member.id(),
                    failure == null
                            ? answer
                            : new Placement(inquiry.number(), Placement.State.REFUSED, List.of(FAILED)));
        });
    }

    /** A load balancer edits the override itself. A backend asks all, and the one with the lowest ID does it. */
    private static boolean clearsOverridesFor(Member asker, Registry registry) {
        return asker.role() == Role.BACKEND
                && registry.status().members().stream()
                        .filter(member ->
                                member.isJoinedLoadBalancer() && member.condition() != MemberStatus.Condition.SUSPECTED)
                        .min(Comparator.comparing(MemberStatus::id))
                        .filter(MemberStatus::self)
                        .isPresent();
    }

    private Placement clearOverride(Member asker, boolean mayEdit, Inquiry inquiry, Placement answer) {
        Optional<String> note = overrides
                .get()
                .clearAfterRemoval(inquiry.subject(), UntrustedText.identifier(asker.name(), 64), "", mayEdit);
        if (note.isEmpty()) {
            return answer;
        }
        List<String> notes = Stream.concat(note.stream(), answer.notes().stream())
                .limit(WireLimits.REPORT_LINES)
                .toList();
        return new Placement(inquiry.number(), Placement.State.RELEASED, notes);
    }

    private Optional<CompletableFuture<Placement>> reopenDefaults(Registry registry, Member member, Inquiry inquiry) {
        if (inquiry.question() == Inquiry.Question.REMOVING
                || !inquiry.subject().equals(DefaultsCheck.SUBJECT)) {
            return Optional.empty();
        }
        return registry.defaultsReopening(member).map(reopening -> {
            List<String> notes = List.of(reopening.effect());
            if (inquiry.question() == Inquiry.Question.CLOSED) {
                return CompletableFuture.completedFuture(new Placement(inquiry.number(), Placement.State.FREE, notes));
            }
            reopenings.reopeningDefaults(registry.plan());
            return defaults.put(reopening.entry()).thenApply(stored -> released(inquiry, notes, stored));
        });
    }

    private Optional<CompletableFuture<Placement>> reopenDamaged(Registry registry, Member member, Inquiry inquiry) {
        if (inquiry.question() == Inquiry.Question.REMOVING
                || !inquiry.subject().equals(Damage.SUBJECT)
                || !registry.isSelf(member)
                || !damage.exists()) {
            return Optional.empty();
        }
        List<String> names = registry.plan().applications().stream()
                .map(ApplicationStatus::name)
                .filter(registry.plan()::lacksGuards)
                .toList();
        List<String> notes = List.of(
                "Once reopened, all applications are served as they are defined now, even if they have lost protection."
                        + (names.isEmpty() ? "" : " Check these first: " + Problem.listed(names, MAX_LISTED) + "."));
        return Optional.of(
                inquiry.question() == Inquiry.Question.CLOSED
                        ? CompletableFuture.completedFuture(
                                new Placement(inquiry.number(), Placement.State.FREE, notes))
                        : damage.accept()
                                .thenApply(done -> new Placement(inquiry.number(), Placement.State.RELEASED, notes)));
    }

    private CompletableFuture<Placement> store(InquiryAnswer.GuardChange change, Inquiry inquiry) {
        if (change.guards().isEmpty() || inquiry.question() == Inquiry.Question.CLOSED) {
            Placement.State state = change.refused() ? Placement.State.REFUSED : Placement.State.FREE;
            return CompletableFuture.completedFuture(new Placement(
                    inquiry.number(), state, List.of(), change.notes(), false, Optional.empty(), change.skipped()));
        }
        return guards.put(change.guards()).thenApply(stored -> released(inquiry, change.notes(), stored));
    }

    private static Placement released(Inquiry inquiry, List<String> effects, Replication stored) {
        List<String> notes = new ArrayList<>(effects);
        if (!stored.missing().isEmpty()) {
            notes.add(stored.message());
        }
        return new Placement(inquiry.number(), Placement.State.RELEASED, notes);
    }

    private boolean isOpen(ListenPort port) {
        return control.status().listeners().stream()
                .anyMatch(listener -> listener.bound() && listener.name().equals(port.toString()));
    }
}
