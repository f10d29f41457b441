package io.scrimplb.app.platform.peers;

import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The cluster for tests of protocols: load balancers with real {@link Peers}, and loss, delay and partitions between them. Thread-safe. */
public final class SimulatedNetwork {
    /** A message as it is on the wire. */
    public record Message(String from, String to, String topic, String text) {}

    private record Node(Member member, Peers peers) {}

    private final List<Node> nodes = new CopyOnWriteArrayList<>();

    /** Also those that have left: what they have sent still arrives. */
    private final Map<String, Member> senders = new ConcurrentHashMap<>();

    private final Queue<Message> inFlight = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean delivering = new AtomicBoolean();
    private final AtomicInteger ports = new AtomicInteger(7000);
    private volatile Predicate<Message> lost = message -> false;
    private volatile Consumer<Message> tap = message -> {};
    private volatile Map<String, String> sides = Map.of();
    private volatile BiConsumer<String, Runnable> viewDelay = (id, view) -> view.run();
    private volatile Executor wire = Runnable::run;

    /** Adds a load balancer whose name is its id. Its features should have opened. */
    public Peers join(String id, Peers peers) {
        return join(
                new Member(id, id, Role.LOAD_BALANCER, new InetSocketAddress("127.0.0.1", ports.incrementAndGet())),
                peers);
    }

    public Peers join(Member member, Peers peers) {
        peers.connect((to, topic, text) -> send(new Message(member.id(), to, topic, text)));
        senders.put(member.id(), member);
        nodes.add(new Node(member, peers));
        publishViews();
        return peers;
    }

    public void leave(String id) {
        nodes.removeIf(node -> node.member().id().equals(id));
        publishViews();
    }

    /** These load balancers form a cluster of their own. Without any, the partition heals. */
    public void partition(String... ids) {
        partition(Stream.of(ids).collect(Collectors.toMap(id -> id, id -> "cut off")));
    }

    /** Load balancers with the same side form a cluster. Those that are not named are on one side. */
    public void partition(Map<String, String> sidesById) {
        sides = sidesById;
        publishViews();
    }

    /** A load balancer gets its view, as it is by then, when the given task runs. */
    public void delayViews(BiConsumer<String, Runnable> byId) {
        viewDelay = byId;
    }

    /** Drops such messages from now on, without a change of the views. */
    public void lose(Predicate<Message> which) {
        lost = which;
    }

    /** Each message travels as a task of this executor, which may delay and reorder them. */
    public void delay(Executor by) {
        wire = by;
    }

    /** Shows each message that is sent, also a lost one. */
    public void tap(Consumer<Message> observer) {
        tap = observer;
    }

    /** Sends a message that a test has written. */
    public void send(Message message) {
        tap.accept(message);
        if (!lost.test(message)) {
            wire.execute(() -> {
                inFlight.add(message);
                deliver();
            });
        }
    }

    /** Delivers messages until none is on its way. */
    public void deliver() {
        while (!inFlight.isEmpty() && delivering.compareAndSet(false, true)) {
            try {
                deliverOne();
            } finally {
                delivering.set(false);
            }
        }
    }

    /** Delivers the oldest message. Returns whether there was one. */
    public boolean deliverOne() {
        Message message = inFlight.poll();
        if (message != null && !message.from().equals(message.to()) && together(message.from(), message.to())) {
            Optional.ofNullable(senders.get(message.from()))
                    .ifPresent(from -> node(message.to())
                            .ifPresent(to -> to.peers().received(from, message.topic(), message.text())));
        }
        return message != null;
    }

    private Optional<Node> node(String id) {
        return nodes.stream().filter(node -> node.member().id().equals(id)).findFirst();
    }

    private boolean together(String first, String other) {
        return Objects.equals(sides.get(first), sides.get(other));
    }

    /** Everybody has the view before a message that it causes arrives. */
    private void publishViews() {
        while (!delivering.compareAndSet(false, true)) {
            Thread.onSpinWait();
        }
        try {
            nodes.forEach(node -> viewDelay.accept(node.member().id(), () -> publishView(node)));
        } finally {
            delivering.set(false);
        }
        deliver();
    }

    private void publishView(Node node) {
        String id = node.member().id();
        List<Member> seen = nodes.stream()
                .map(Node::member)
                .filter(other -> together(id, other.id()))
                .toList();
        node.peers().viewChanged(new ClusterView(node.member(), seen, Set.of()));
    }
}
