package io.scrimplb.membership.jgroups;

import static io.scrimplb.membership.transport.SimulatedHosts.run;

import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TestHeap;
import io.scrimplb.membership.transport.MemberNetwork;
import io.scrimplb.membership.transport.NettyTransport;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.transport.SimulatedHosts;
import io.scrimplb.membership.transport.SimulatedHosts.Host;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.stack.Protocol;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.NameCache;
import org.jgroups.util.TimeScheduler;

/**
 * One random history of three to five members, in which links break and recover, packets are lost, and members crash. Must be loaded by a
 * {@link SimulationLoader}.
 *
 * <p>The members run the production code from the connections and relays up to the verification of suspects, without TLS. The layers above
 * that block threads, so the history installs the views itself. It fails if a running member is declared dead, if a crashed member is not,
 * if messages do not get around a broken link, or if a relay stays in use after the repair.
 */
public final class BrokenLinkHistory implements Callable<List<String>> {
    /** Enough time to detect a crash, to find a relay, or to return to a direct connection. */
    private static final int SETTLE_MILLIS = 8_000;

    private enum Fault {
        DROP_ONE_WAY,
        DROP_BOTH_WAYS,
        REJECT
    }

    /** Gives access to JGroups' static cache of names, which would grow and make each history slower than the last. */
    private static final class MemberNames extends NameCache {
        static void clear() {
            cache.clear(true);
        }
    }

    private final Random random;
    private final List<Node> running = new ArrayList<>();
    private final List<Node> view = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private boolean declaredRunningMemberDead;
    private int viewNumber;

    public BrokenLinkHistory(int seed) {
        random = new Random(new SplittableRandom(seed).nextLong());
    }

    /** Runs the history and returns its events. */
    @Override
    public List<String> call() throws Exception {
        SafeMessages.install();
        start();
        if (random.nextInt(3) == 0) {
            record("packet loss");
            SimulatedHosts.setLossRate(0.05);
        }
        // Backends do not depend on each other, so one end of the link is a load balancer.
        Node balancer = pick(running.stream().filter(node -> node.role == Role.LOAD_BALANCER));
        Node other = pick(running.stream().filter(node -> node != balancer));
        if (random.nextBoolean()) {
            breakLink(balancer, other);
            pass(random.nextInt(SETTLE_MILLIS));
            repairLinks();
            pass(random.nextInt(SETTLE_MILLIS));
        }
        breakLink(balancer, other);
        if (running.size() > 3 && random.nextBoolean()) {
            // The victim may be the relay, but another common neighbour remains.
            pass(random.nextInt(SETTLE_MILLIS));
            crash(pick(running.stream().filter(node -> node != balancer && node != other)));
        }
        pass(SETTLE_MILLIS);
        checkDelivery(balancer, other);
        if (random.nextInt(3) == 0) {
            // A relay must not keep a dead member in the cluster.
            crash(other);
        } else {
            repairLinks();
        }
        pass(SETTLE_MILLIS);
        check(view.equals(running), "a crashed member is still in the view");
        check(running.stream().allMatch(node -> node.network.brokenLinks().isEmpty()), "a relay is still in use");
        checkKillIsDetectedQuickly();
        return events;
    }

    private void checkKillIsDetectedQuickly() {
        SimulatedHosts.setLossRate(0);
        pass(SETTLE_MILLIS);
        Node victim = pick(running.stream());
        victim.host.resetsOnClose = random.nextBoolean();
        record(victim + " is killed" + (victim.host.resetsOnClose ? " with unread data" : ""));
        running.remove(victim);
        victim.host.crash(false);
        pass(500);
        check(view.equals(running), "a killed member was not removed within half a second");
    }

    private void start() throws Exception {
        SimulatedHosts.reset(random);
        MemberNames.clear();
        int size = 3 + random.nextInt(3);
        int balancers = 1 + random.nextInt(3);
        for (int i = 1; i <= size; i++) {
            running.add(new Node(i, i <= balancers ? Role.LOAD_BALANCER : Role.BACKEND));
            run(random.nextInt(500));
        }
        view.addAll(running);
        installView();
        pass(2_000 + random.nextInt(6_000));
    }

    private Node pick(Stream<Node> nodes) {
        List<Node> candidates = nodes.toList();
        return candidates.get(random.nextInt(candidates.size()));
    }

    private void breakLink(Node first, Node second) {
        Node from = random.nextBoolean() ? first : second;
        Node to = from == first ? second : first;
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        record(fault + " from " + from + " to " + to);
        (fault == Fault.REJECT ? to.host.rejectsFrom : to.host.dropsFrom).add(from.host);
        if (fault == Fault.DROP_BOTH_WAYS) {
            from.host.dropsFrom.add(to.host);
        }
    }

    private void repairLinks() {
        record("repair");
        for (Node node : running) {
            node.host.dropsFrom.clear();
            node.host.rejectsFrom.clear();
        }
    }

    private void crash(Node node) {
        boolean losesPower = random.nextBoolean();
        record(node + (losesPower ? " loses power" : " is killed"));
        running.remove(node);
        node.host.resetsOnClose = random.nextBoolean();
        node.host.crash(losesPower);
    }

    private void installView() {
        record("view " + view);
        List<Address> members = view.stream().map(node -> node.address).toList();
        View next = View.create(members.get(0), ++viewNumber, members);
        ClusterIntervals intervals = ClusterIntervals.of(members.size());
        for (Node node : running) {
            node.network.setHeartbeats(intervals.heartbeatMillis(), intervals.timeoutMillis());
            node.host.execute(() -> node.down(new Event(Event.VIEW_CHANGE, next)));
        }
    }

    private void checkDelivery(Node first, Node second) {
        first.down(new EmptyMessage(second.address));
        second.down(new EmptyMessage(first.address));
        pass(1_000);
        check(
                first.senders.contains(second.address) && second.senders.contains(first.address),
                "a message was not relayed");
    }

    private void pass(long millis) {
        run(millis);
        check(!declaredRunningMemberDead, "a running member was declared dead");
    }

    private void check(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError(violation + " " + events);
        }
    }

    private void record(String event) {
        events.add(SimulatedHosts.currentTimeMillis() + " ms: " + event);
    }

    /** A member, and the top layer of its protocol stack. The lower layers are connected as in {@link ClusterStack}. */
    private final class Node extends Protocol {
        final String name;
        final Role role;
        final MemberNetwork network;
        final Host host;
        final Address address;
        final Set<Address> senders = new HashSet<>();

        Node(int number, Role role) throws Exception {
            this.role = role;
            name = (role == Role.LOAD_BALANCER ? "lb" : "backend") + number;
            InetAddress ip = InetAddress.getByName("192.0.2." + number);
            MembershipSpec spec =
                    new MembershipSpec("test", role, name, ip, 9999, 0, null, 0, TestHeap.APPLICATION_BYTES);
            network = MemberNetwork.open(spec, null, ProtocolVersions.OWN);
            host = (Host) network.thread();
            address = network.address();
            FailureDetector failures = new FailureDetector(() -> {});
            network.onSweep(() -> failures.check(network));
            NettyTransport transport =
                    new NettyTransport(network, new SenderRules(role, failures::contains, peer -> {}));
            transport.setTimer(timer());
            JChannel channel = new CodedChannel(
                    transport, failures, new SuspectVerifier().setTimeout(ClusterStack.VERIFY_MILLIS), this);
            channel.name(name).addAddressGenerator(network::address).connect("test");
            transport.getThreadPool().setThreadPool(host::execute);
        }

        /** Returns a timer that ignores periodic tasks, which these layers use only for housekeeping. */
        private TimeScheduler timer() {
            InvocationHandler handler = (proxy, method, arguments) -> {
                if (method.getName().equals("execute")) {
                    host.execute((Runnable) arguments[0]);
                } else if (method.getName().equals("schedule")) {
                    host.schedule((Runnable) arguments[0], (long) arguments[1], (TimeUnit) arguments[2]);
                }
                return null;
            };
            return (TimeScheduler)
                    Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {TimeScheduler.class}, handler);
        }

        @Override
        public Object up(Message message) {
            senders.add(message.getSrc());
            return null;
        }

        @Override
        public void up(MessageBatch batch) {
            batch.forEach(this::up);
        }

        @Override
        public Object up(Event event) {
            if (event.getType() == Event.SUSPECT) {
                Collection<Address> dead = event.arg();
                view.stream()
                        .filter(node -> dead.contains(node.address))
                        .toList()
                        .forEach(this::declareDead);
            }
            return null;
        }

        private void declareDead(Node node) {
            if (declaredRunningMemberDead) {
                return;
            }
            record(this + " declares " + node + " dead");
            if (running.contains(node)) {
                declaredRunningMemberDead = true;
            } else if (running.get(0) == this) {
                view.remove(node);
                installView();
            }
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
