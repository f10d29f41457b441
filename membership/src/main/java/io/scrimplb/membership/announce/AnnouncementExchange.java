package io.scrimplb.membership.announce;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the announcement protocol for one cluster member. Backends use this protocol to tell load balancers about
 * applications.
 *
 * <p>All calls must come from a single thread, and events are fired on the same thread. Only the counters are
 * thread-safe.
 */
public final class AnnouncementExchange {
    /**
     * The authenticated sender of a message.
     *
     * @param id the member's id in the view
     * @param grant the permissions in its certificate; {@link Grant#FULL} in a cluster without a secret
     * @param address the remote IP address of its connection
     */
    public record Sender(String id, Grant grant, Optional<InetAddress> address, CredentialRef credential) {
        MemberFacts facts() {
            return new MemberFacts(grant.claims(), address, credential);
        }
    }

    /** Sends messages to other members; must not block. */
    public interface Outbox {
        void send(Member to, byte[] message);
    }

    private static final Logger log = LoggerFactory.getLogger(AnnouncementExchange.class);

    private final WireCodec codec = new WireCodec();
    private final OwnAnnouncement own = new OwnAnnouncement();
    private final OwnCondition condition = new OwnCondition();
    private final ProblemSchedule problems = new ProblemSchedule();
    private final ProblemReports reports = new ProblemReports();
    private final LoggedProblems loggedMessages = new LoggedProblems();
    private final LongAdder ignored = new LongAdder();
    private final LongAdder hostile = new LongAdder();
    private final BackendTable backends;
    private final MembershipEvents events;
    private final Outbox messages;
    private ClusterView view;

    public AnnouncementExchange(Member self, MembershipEvents events, Outbox sender, RandomGenerator random) {
        this.view = new ClusterView(self, List.of(self), Set.of());
        this.events = events;
        this.messages = sender;
        this.backends = new BackendTable(random);
    }

    /**
     * Handles a change in cluster membership, and brings any load balancers that have just joined up to date.
     *
     * @param merged whether the change ends a network partition
     * @param now the time in milliseconds from a monotonic clock
     */
    public void viewChanged(ClusterView next, boolean merged, long now) {
        ClusterView previous = view;
        view = next;
        List<Member> newLoadBalancers = next.members().stream()
                .filter(m -> m.role() == Role.LOAD_BALANCER)
                .filter(m -> !m.id().equals(next.self().id()))
                .filter(m -> previous.member(m.id()).isEmpty())
                .toList();
        if (isReadyToAnnounce()) {
            newLoadBalancers.forEach(this::announceTo);
        }
        condition.next().ifPresent(message -> newLoadBalancers.forEach(to -> deliver(to, message)));
        if (merged || !newLoadBalancers.isEmpty()) {
            problems.scheduleResend(now);
        }
        if (next.self().role() == Role.BACKEND) {
            return;
        }
        backends.viewChanged(next.members().stream().filter(m -> !isSelf(m)).toList(), merged, now);
        reports.retain(next.members().stream().map(Member::id).collect(Collectors.toSet()));
        if (!newLoadBalancers.isEmpty()) {
            backends.known().forEach((id, known) -> {
                byte[] knowledge =
                        codec.encode(new WireMessage.RelayedAnnouncement(id, known.announcement(), known.facts()));
                newLoadBalancers.forEach(loadBalancer -> messages.send(loadBalancer, knowledge));
            });
        }
    }

    /**
     * Returns whether this member is ready to send its announcement. A member may join before it knows its
     * applications. An empty list would make the load balancers drop the applications of its previous process.
     */
    private boolean isReadyToAnnounce() {
        return !own.current().equals(MemberDocument.NONE);
    }

    private boolean isSelf(Member member) {
        return member.id().equals(view.self().id());
    }

    /** Announces the applications of this member. */
    public void announce(MemberDocument announcement) {
        if (own.announce(announcement)) {
            loadBalancers().filter(to -> !isSelf(to)).forEach(this::announceTo);
        }
    }

    private Stream<Member> loadBalancers() {
        return view.members().stream().filter(m -> m.role() == Role.LOAD_BALANCER);
    }

    /** Sets this backend's load, health and drain state. {@link #runDue} sends them to the load balancers. */
    public void reportCondition(BackendCondition next, long now) {
        condition.set(next, now);
    }

    /** Sets the problems of this member. {@link #runDue} sends them. */
    public void reportProblems(MemberProblems next, long now) {
        problems.set(next, now);
    }

    /** Reports drain progress to a member, namely how many of this load balancer's requests are still in flight. */
    public void reportProgress(String memberId, DrainProgress progress) {
        view.member(memberId).ifPresent(to -> deliver(to, new WireMessage.Progress(progress)));
    }

    /**
     * Asks a load balancer about an application, for example whether it is being served or whether adding it would
     * cause a conflict.
     */
    public void inquire(String loadBalancerId, Inquiry inquiry) {
        view.member(loadBalancerId).ifPresent(to -> deliver(to, new WireMessage.Ask(inquiry)));
    }

    /** Answers a member's inquiry about an application. */
    public void answer(String memberId, Placement placement) {
        view.member(memberId).ifPresent(to -> deliver(to, new WireMessage.Answer(placement)));
    }

    /**
     * Sends a message, delivering it locally if the recipient is this member. That happens when a load balancer has its
     * own applications.
     */
    private void deliver(Member to, WireMessage message) {
        if (!isSelf(to)) {
            messages.send(to, codec.encode(message));
        } else if (message instanceof WireMessage.Condition update) {
            events.conditionChanged(to, update.condition());
        } else {
            dispatch(to, message);
        }
    }

    /** Passes a message to the event listener. Used for the message types that this class does not process itself. */
    private void dispatch(Member sender, WireMessage message) {
        if (message instanceof WireMessage.Report report) {
            events.reported(sender, report.problems());
        } else if (message instanceof WireMessage.OwnProblems update) {
            events.problemsChanged(sender, update.problems());
        } else if (message instanceof WireMessage.PeerMessage note) {
            events.received(sender, note.topic(), note.content());
        } else if (message instanceof WireMessage.Progress progress) {
            events.progressed(sender, progress.progress());
        } else if (message instanceof WireMessage.Ask ask) {
            events.inquired(sender, ask.inquiry());
        } else if (message instanceof WireMessage.Answer answer) {
            events.placed(answer.placement());
        }
    }

    /**
     * Sends a message to another load balancer. Does nothing if the ID is not that of a peer load balancer in the view.
     * Roles and IDs are authenticated, so a backend cannot obtain the message by posing as a load balancer.
     *
     * @throws IllegalArgumentException if the topic is malformed or the content is too long
     */
    public void send(String loadBalancerId, String topic, String content) {
        if (!WireLimits.TOPIC.matcher(topic).matches() || content.length() > WireLimits.MESSAGE_CHARS) {
            throw new IllegalArgumentException(
                    "invalid message with topic " + topic + " and " + content.length() + " characters");
        }
        view.member(loadBalancerId)
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .filter(member -> !member.id().equals(view.self().id()))
                .ifPresent(member -> messages.send(member, codec.encode(new WireMessage.PeerMessage(topic, content))));
    }

    /**
     * Tells a backend what is wrong with its applications.
     *
     * @param problems the problems found by this load balancer's registry, possibly none. Each call replaces the
     *     previous list
     */
    public void report(String backendId, List<String> problems, long now) {
        if (view.member(backendId).filter(member -> !isSelf(member)).isPresent()) {
            reports.set(backendId, problems, now);
        }
    }

    /** Sends all scheduled messages that are due at {@code now}. */
    public void runDue(long now) {
        condition.takeDue(now).ifPresent(message -> loadBalancers().forEach(to -> deliver(to, message)));
        problems.takeDue(now).ifPresent(message -> loadBalancers().forEach(to -> deliver(to, message)));
        reports.takeDue(now)
                .forEach((id, report) -> view.member(id).ifPresent(to -> messages.send(to, codec.encode(report))));
        for (BackendTable.AnnouncementRequest question : backends.takeDue(now)) {
            messages.send(question.backend(), codec.encode(new WireMessage.Query(question.knownRevision())));
        }
    }

    /** Returns when {@link #runDue} next has work, or empty if nothing is scheduled. */
    public OptionalLong nextDue() {
        OptionalLong first = OptionalLong.empty();
        for (OptionalLong due :
                List.of(backends.nextDue(), reports.nextDue(), condition.nextDue(), problems.nextDue())) {
            if (due.isPresent() && (first.isEmpty() || due.getAsLong() < first.getAsLong())) {
                first = due;
            }
        }
        return first;
    }

    /** Handles a new connection with a member, whose address may have changed. */
    public void connected(Sender from, long now) {
        if (view.member(from.id())
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .isPresent()) {
            problems.scheduleResend(now);
        }
        if (view.self().role() == Role.LOAD_BALANCER) {
            backends.connected(from.id(), from.facts()).ifPresent(known -> announced(from.id(), known));
            reports.repeat(from.id(), now);
        }
    }

    /**
     * Handles a received message.
     *
     * @param now the time in milliseconds from a monotonic clock
     */
    public void received(Sender from, byte[] bytes, long now) {
        Grant grant = from.grant();
        Optional<Member> sender = view.member(from.id());
        if (sender.isEmpty()) {
            // The sender is not in the cluster view, so ignore its message. If it is a backend that is still joining,
            // it will be asked for its announcement once it appears in the view.
            ignored.increment();
            return;
        }
        if (grant.role().filter(role -> role != sender.get().role()).isPresent()) {
            reportInvalidMessage(
                    sender.get(),
                    "its join token is for a " + describe(grant.role().get()) + ", but the sender is a "
                            + describe(sender.get().role()));
            return;
        }
        DecodedMessage decoded = codec.decode(bytes, 0, bytes.length);
        if (decoded instanceof DecodedMessage.Unknown) {
            ignored.increment();
        } else if (decoded instanceof DecodedMessage.Malformed malformed) {
            reportInvalidMessage(sender.get(), malformed.why());
        } else if (decoded instanceof DecodedMessage.Understood understood) {
            handle(sender.get(), from.facts(), understood.message(), now);
        }
    }

    /**
     * Handles a message that was dropped because its connection had closed. The lost message may have been an
     * announcement, so the sender will be asked to announce again.
     */
    public void dropped(String senderId, long now) {
        backends.messageDropped(senderId, now);
    }

    /** Records a message that was rejected before parsing. */
    public void refused(String senderId, String why) {
        view.member(senderId).ifPresentOrElse(sender -> reportInvalidMessage(sender, why), hostile::increment);
    }

    public long ignoredMessages() {
        return ignored.sum();
    }

    public long hostileMessages() {
        return hostile.sum();
    }

    private void handle(Member sender, MemberFacts facts, WireMessage message, long now) {
        Optional<String> violation =
                violation(message, sender.role(), view.self().role());
        if (violation.isPresent()) {
            reportInvalidMessage(sender, violation.get());
        } else if (message instanceof WireMessage.Query query) {
            if (isReadyToAnnounce()) {
                messages.send(sender, codec.encode(own.answer(query.known())));
                // A load balancer ignores a backend's drain request until it has that backend's announcement. Now that
                // ours has been sent, repeat any pending drain request.
                condition.whileAsking().ifPresent(again -> messages.send(sender, codec.encode(again)));
            }
        } else if (message instanceof WireMessage.Condition update) {
            backends.acceptCondition(sender.id(), update.sequence(), update.condition())
                    .ifPresent(condition -> events.conditionChanged(sender, condition));
        } else if (message instanceof WireMessage.RelayedAnnouncement knowledge) {
            backends.reportedByOther(knowledge.memberId(), knowledge.announcement(), knowledge.facts())
                    .ifPresent(known -> announced(knowledge.memberId(), known));
        } else if (message instanceof WireMessage.Unchanged unchanged) {
            backends.confirmUnchanged(sender.id(), unchanged.revision(), facts, now)
                    .ifPresent(known -> announced(sender.id(), known));
            reports.repeat(sender.id(), now);
        } else if (message instanceof WireMessage.Announce announce) {
            reports.repeat(sender.id(), now);
            if (backends.announced(sender.id(), announce.announcement(), facts, now)) {
                backends.known(sender.id()).ifPresent(known -> announced(sender.id(), known));
            }
        } else {
            dispatch(sender, message);
        }
    }

    /** Returns an error if this message type may not be sent between the given roles. */
    private static Optional<String> violation(WireMessage message, Role from, Role to) {
        if (message instanceof WireMessage.Query
                || message instanceof WireMessage.Report
                || message instanceof WireMessage.Progress
                || message instanceof WireMessage.Answer) {
            return from == Role.LOAD_BALANCER
                    ? Optional.empty()
                    : Optional.of("only load balancers may send this type of message");
        }
        if (message instanceof WireMessage.PeerMessage || message instanceof WireMessage.RelayedAnnouncement) {
            return from == Role.LOAD_BALANCER && to == Role.LOAD_BALANCER
                    ? Optional.empty()
                    : Optional.of("this type of message is only allowed between load balancers");
        }
        return to == Role.LOAD_BALANCER
                ? Optional.empty()
                : Optional.of("only load balancers may receive this type of message");
    }

    private void announced(String id, BackendTable.Known known) {
        view.member(id).ifPresent(member -> events.documentChanged(member, known.announcement(), known.facts()));
    }

    private void announceTo(Member loadBalancer) {
        messages.send(loadBalancer, codec.encode(new WireMessage.Announce(own.current())));
    }

    private void reportInvalidMessage(Member sender, String why) {
        hostile.increment();
        if (loggedMessages.first(sender.id())) {
            reportProblem(ClusterProblem.Kind.MESSAGE_INVALID.of("a message from " + describe(sender)
                    + " was ignored (further invalid messages are counted but not logged): " + why));
        }
    }

    private void reportProblem(ClusterProblem problem) {
        log.warn("{}", problem);
        events.problemFound(problem);
    }

    private static String describe(Member member) {
        return describe(member.role()) + " " + member.name() + " at " + AddressText.of(member.address());
    }

    private static String describe(Role role) {
        return role == Role.LOAD_BALANCER ? "load balancer" : "backend";
    }

    /**
     * Remembers the senders whose problems were logged, so that each sender is logged once. Keeps the last {@value
     * #SENDERS} senders. Not thread-safe.
     */
    private static final class LoggedProblems {
        private static final int SENDERS = 2_048;

        private final Map<String, Boolean> logged = new LinkedHashMap<>() {
            private static final long serialVersionUID = 1;

            @Override
            protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
                return size() > SENDERS;
            }
        };

        /** Returns true the first time it is called for a sender. */
        boolean first(String sender) {
            return logged.putIfAbsent(sender, true) == null;
        }
    }
}
