package io.scrimplb.app.platform.feature;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.FailureLog;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Parses each announcement once for all listeners, as far as the memory allows. Thread-safe.
 *
 * <p>An announcement that cannot be read must not leave the previous one in force, because it may have added a password.
 * The listeners then get one without applications, until there is room. The machines with the most definitions are left
 * out first. A machine is left out as a whole, because its applications may inherit each other's protection.
 */
final class AnnouncementReader implements MembershipEvents {
    static final Duration RETRY = Duration.ofSeconds(5);

    private enum State {
        NEW,
        READ,
        TOO_MANY,
        FAILED
    }

    private static final class Offer {
        final Member member;
        final MemberDocument document;
        final MemberFacts facts;
        final int definitions;
        State state = State.NEW;

        Offer(Member member, MemberDocument document, MemberFacts facts) {
            this.member = member;
            this.document = document;
            this.facts = facts;
            this.definitions = AnnouncementCodec.count(document);
        }
    }

    private static final Comparator<Offer> ORDER = Comparator.comparingInt((Offer offer) -> offer.definitions)
            .thenComparing(offer -> offer.member.name())
            .thenComparing(offer -> offer.member.id());

    private final List<MembershipEvents> listeners;
    private final LongSupplier maxDefinitions;
    private final Worker worker;
    private final FailureLog failures = new FailureLog("reading announcements");

    /** The latest announcement of each member, by ID. The membership keeps the same documents. */
    private final Map<String, Offer> offers = new HashMap<>();

    private Worker.Scheduled retry = Worker.Scheduled.NONE;
    private volatile List<Problem> problems = List.of();

    /** @param listeners those that are {@link AnnouncementEvents} get the announcements */
    AnnouncementReader(List<MembershipEvents> listeners, LongSupplier maxDefinitions, Worker worker) {
        this.listeners = listeners;
        this.maxDefinitions = maxDefinitions;
        this.worker = worker;
    }

    @Override
    public synchronized void documentChanged(Member member, MemberDocument document, MemberFacts facts) {
        offers.put(member.id(), new Offer(member, document, facts));
        deliver();
    }

    @Override
    public synchronized void viewChanged(ClusterView view) {
        if (offers.keySet().removeIf(id -> view.member(id).isEmpty())) {
            deliver();
        }
    }

    List<Problem> problems() {
        return problems;
    }

    private synchronized void deliver() {
        retry.cancel();
        List<Offer> sorted = offers.values().stream().sorted(ORDER).toList();
        try {
            long room = maxDefinitions.getAsLong();
            for (Offer offer : sorted) {
                room -= offer.definitions;
                if (room < 0) {
                    refuse(offer, State.TOO_MANY);
                } else if (offer.state != State.READ) {
                    read(offer);
                }
            }
        } finally {
            if (sorted.stream().anyMatch(offer -> offer.state == State.NEW || offer.state == State.FAILED)) {
                retry = worker.after(RETRY, this::deliver);
            }
        }
        problems = sorted.stream()
                .flatMap(offer -> whyNotRead(offer, offer.state).stream()
                        .map(reason -> PlatformProblem.ANNOUNCEMENT_NOT_READ.about(
                                UntrustedText.printable(offer.member.name()), arg("reason", reason))))
                .toList();
    }

    private void read(Offer offer) {
        try {
            send(offer, AnnouncementCodec.decode(offer.document, offer.facts.claims()));
            offer.state = State.READ;
        } catch (RuntimeException | Error e) {
            if (!(e instanceof OutOfMemoryError)) {
                failures.add(e);
            }
            refuse(offer, State.FAILED);
        }
    }

    private void refuse(Offer offer, State next) {
        if (offer.state != next) {
            send(
                    offer,
                    AnnouncementCodec.withoutDefinitions(
                            offer.document, whyNotRead(offer, next).orElseThrow()));
            offer.state = next;
        }
    }

    private Optional<String> whyNotRead(Offer offer, State state) {
        return switch (state) {
            case NEW, READ -> Optional.empty();
            case TOO_MANY ->
                Optional.of("it has " + offer.definitions + " definitions, and the memory of the load balancer holds "
                        + maxDefinitions.getAsLong() + " from all machines together");
            case FAILED -> Optional.of("the load balancer has run out of memory or met a bug; it keeps trying");
        };
    }

    /** The bug of one listener does not concern the others, but lack of memory is a reason to try again. */
    private void send(Offer offer, Announcement announcement) {
        for (MembershipEvents listener : listeners) {
            try {
                if (listener instanceof AnnouncementEvents events) {
                    events.announced(offer.member, announcement, offer.facts);
                }
            } catch (RuntimeException e) {
                failures.add(e);
            }
        }
    }
}
