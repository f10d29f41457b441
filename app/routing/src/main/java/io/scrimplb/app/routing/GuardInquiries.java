package io.scrimplb.app.routing;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.api.OverrideCleaner;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.DefaultsCheck;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.GuardCommand;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.wire.WireLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Carries out the inquiries that end guards, which {@code scrimp remove} and {@code scrimp reopen} send. */
public final class GuardInquiries {

    /** Maximum number of applications that a note names. */
    private static final int MAX_LISTED = 5;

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

    private final GuardTable guards;
    private final FileDefaultsTable defaults;
    private final Supplier<OverrideCleaner> overrides;
    private final Reopenings reopenings;
    private final Damage damage;

    public GuardInquiries(
            GuardTable guards,
            FileDefaultsTable defaults,
            Supplier<OverrideCleaner> overrides,
            Reopenings reopenings,
            Damage damage) {
        this.guards = guards;
        this.defaults = defaults;
        this.overrides = overrides;
        this.reopenings = reopenings;
        this.damage = damage;
    }

    /** Call this on the control thread. The answer is ready once the change is on disk; it is empty if the member has yet to announce. */
    Optional<CompletableFuture<Placement>> answer(Registry registry, Member member, Inquiry inquiry) {
        return registry.guardChange(member, inquiry).map(change -> carryOut(change, registry, member, inquiry));
    }

    private CompletableFuture<Placement> carryOut(
            GuardCommand.GuardChange change, Registry registry, Member member, Inquiry inquiry) {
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
        return stored;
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

    private CompletableFuture<Placement> store(GuardCommand.GuardChange change, Inquiry inquiry) {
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
}
