package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberNetwork;
import io.scrimplb.membership.transport.NettyTransport;
import io.scrimplb.membership.transport.RemoteMember;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jgroups.JChannel;
import org.jgroups.Receiver;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.SHARED_LOOPBACK_PING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the JGroups protocol stack and holds its main components.
 *
 * @param channel the channel, which is not connected yet
 */
record ClusterStack(
        JChannel channel,
        SenderRules rules,
        SeedDiscovery discovery,
        PartitionMerger merger,
        FailureDetector failures) {
    private static final Logger log = LoggerFactory.getLogger(ClusterStack.class);

    /**
     * How long a backend waits before retrying its join request. A missing reply usually just means that the
     * coordinator is busy with many joins. Early retries would add to its load, because each reply contains the whole
     * cluster view.
     */
    private static final long BACKEND_JOIN_MILLIS = 1_500;
    /**
     * How long a load balancer waits before retrying its join request. The coordinator drops join requests during a
     * merge, so a quick retry helps. There are few load balancers, so their retries add little load.
     */
    private static final long LOAD_BALANCER_JOIN_MILLIS = 400;
    /** Number of failed join attempts after which a load balancer creates its own cluster and merges later. */
    private static final int LOAD_BALANCER_JOIN_ATTEMPTS = 5;

    /**
     * Maximum number of JGroups threads. They never block on the network, so the number is independent of the cluster
     * size.
     */
    private static final int MAX_THREADS = 16;

    private static final long IDLE_THREAD_MILLIS = 30_000;
    /** How long a suspected member has to respond. JGroups checks at this interval, so removal takes up to twice as long. */
    private static final long VERIFY_MILLIS = 450;

    /** How long messages are still retransmitted to a member that has left the view. */
    private static final long FORGET_MILLIS = 5_000;

    /** Larger messages are split. JGroups requires a size below 64,000 bytes. */
    private static final int FRAGMENT_BYTES = 60_000;
    /** How long a leaving member waits for the coordinator's confirmation. */
    private static final long LEAVE_MILLIS = 1_000;

    private static final long VIEW_ACK_MILLIS = 1_000;
    /**
     * How often, on average, JGroups' STABLE protocol discards messages that all members have received.
     *
     * <p>Each run causes considerable traffic in a large cluster, whereas the retained messages take only a few kB
     * each. So the interval is long.
     */
    private static final long STABLE_MILLIS = 600_000;

    static ClusterStack build(
            MembershipSpec spec,
            MemberNetwork network,
            Supplier<ResolvedSeeds> seeds,
            SeedDiagnosis diagnosis,
            Runnable suspectsChanged,
            Consumer<RemoteMember> whenConnected,
            Receiver receiver)
            throws Exception {

        SeedDiscovery discovery =
                new SeedDiscovery(spec.role(), seeds, network::dialResult, diagnosis, network.clock());
        PartitionMerger merger = new PartitionMerger(discovery::targets, network::leadsIntoView, System::nanoTime);
        FailureDetector failures = new FailureDetector(suspectsChanged);
        network.onSweep(() -> {
            boolean watches = failures.check(network, System.nanoTime());
            boolean searches = merger.check(failures.suspectsAny());
            return watches || searches;
        });
        SenderRules rules = new SenderRules(spec.role());
        NettyTransport transport = new NettyTransport(network, rules::admit, peer -> {
            whenConnected.accept(peer);
            failures.heardFrom(peer.address());
            merger.connected(peer.address());
        });
        transport.getThreadPool().setMaxThreads(MAX_THREADS).setKeepAliveTime(IDLE_THREAD_MILLIS);
        transport.getThreadPool().setIncreaseMaxSizeDynamically(false);
        GMS views = new GMS()
                .printLocalAddress(false)
                .printPhysicalAddress(false)
                .setJoinTimeout(spec.role() == Role.LOAD_BALANCER ? LOAD_BALANCER_JOIN_MILLIS : BACKEND_JOIN_MILLIS)
                .setMaxJoinAttempts(spec.role() == Role.LOAD_BALANCER ? LOAD_BALANCER_JOIN_ATTEMPTS : 0)
                .setLeaveTimeout(LEAVE_MILLIS)
                .setViewAckCollectionTimeout(VIEW_ACK_MILLIS)
                .logViewWarnings(false)
                .setMembershipChangePolicy(new LoadBalancersFirst(network.address()));
        JChannel channel = new CodedChannel(
                transport,
                discovery,
                merger,
                failures,
                new VERIFY_SUSPECT2().setTimeout(VERIFY_MILLIS),
                new NAKACK2().useMcastXmit(false).setMaxXmitReqSize(SafeMessages.RETRANSMISSION_BATCH),
                new UNICAST3().setConnCloseTimeout(FORGET_MILLIS).setMaxXmitReqSize(SafeMessages.RETRANSMISSION_BATCH),
                new STABLE().setDesiredAverageGossip(STABLE_MILLIS),
                views,
                new FRAG2().setFragSize(FRAGMENT_BYTES));
        channel.name(spec.memberName());
        channel.addAddressGenerator(network::address);
        channel.setReceiver(receiver);
        return new ClusterStack(channel, rules, discovery, merger, failures);
    }

    /**
     * Preloads the classes needed to join a cluster, by building a dummy channel and encoding a dummy message. Nothing
     * is sent over the network.
     */
    static void warmUp() {
        try {
            SafeMessages.install();
            new CodedChannel(
                            new SHARED_LOOPBACK(),
                            new SHARED_LOOPBACK_PING(),
                            new PartitionMerger(List::of, at -> false, System::nanoTime),
                            new FailureDetector(() -> {}),
                            new VERIFY_SUSPECT2(),
                            new NAKACK2(),
                            new UNICAST3(),
                            new STABLE(),
                            new GMS(),
                            new FRAG2())
                    .close();
            WireCodec codec = new WireCodec();
            byte[] query = codec.encode(new WireMessage.Query(WireMessage.NOTHING_KNOWN));
            log.trace("warmed up: {}", codec.decode(query, 0, query.length));
        } catch (Exception e) {
            log.debug("warming up failed; the classes are loaded when they are needed: {}", e.toString());
        }
    }
}
