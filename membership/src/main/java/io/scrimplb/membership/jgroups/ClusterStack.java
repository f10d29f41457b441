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
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.Receiver;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.SHARED_LOOPBACK_PING;
import org.jgroups.protocols.pbcast.STABLE;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the JGroups protocol stack and holds its main components.
 *
 * @param channel the channel, which is not connected yet
 */
record ClusterStack(
        JChannel channel, Counts counts, SeedDiscovery discovery, PartitionMerger merger, FailureDetector failures) {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterStack.class);

    /**
     * Counts of the messages dropped since startup. Thread-safe.
     *
     * @param refusedMessages JGroups protocol messages that failed validation
     * @param refusedFragments message fragments that failed validation
     * @param unsentMessages outgoing messages whose recipient had stopped acknowledging
     * @param overflowedMessages incoming messages that did not fit in the queue
     */
    record Counts(
            LongSupplier refusedMessages,
            LongSupplier refusedFragments,
            LongSupplier unsentMessages,
            LongSupplier overflowedMessages) {}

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
    /** How long a suspected member has to respond. */
    static final long VERIFY_MILLIS = 300;
    /** How long a leaving member waits for the coordinator's confirmation. */
    private static final long LEAVE_MILLIS = 1_000;

    private static final long MERGE_MILLIS = 2_000;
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
            Consumer<Address> tooLarge,
            Receiver receiver)
            throws Exception {

        SeedDiscovery discovery = new SeedDiscovery(spec.role(), seeds, network::dialResult, diagnosis);
        ViewRules viewRules = new ViewRules(network::peer);
        PartitionMerger merger = new PartitionMerger(discovery::targets, network::leadsIntoView, viewRules);
        FailureDetector failures = new FailureDetector(suspectsChanged);
        network.onSweep(() -> {
            boolean hasOthers = failures.check(network);
            if (failures.suspectsAny()) {
                merger.unsettle();
            }
            return hasOthers;
        });
        SenderRules rules =
                new SenderRules(spec.role(), failures::contains, whenConnected.andThen(peer -> merger.unsettle()));
        NettyTransport transport = new NettyTransport(network, rules);
        transport.getThreadPool().setMaxThreads(MAX_THREADS).setKeepAliveTime(IDLE_THREAD_MILLIS);
        transport.getThreadPool().setIncreaseMaxSizeDynamically(false);
        BoundedFragments fragments = new BoundedFragments(viewRules::restricted, tooLarge);
        BoundedViews views = new BoundedViews(viewRules);
        views.printLocalAddress(false)
                .printPhysicalAddress(false)
                .setJoinTimeout(spec.role() == Role.LOAD_BALANCER ? LOAD_BALANCER_JOIN_MILLIS : BACKEND_JOIN_MILLIS)
                .setMaxJoinAttempts(spec.role() == Role.LOAD_BALANCER ? LOAD_BALANCER_JOIN_ATTEMPTS : 0)
                .setLeaveTimeout(LEAVE_MILLIS)
                .setMergeTimeout(MERGE_MILLIS)
                .setViewAckCollectionTimeout(VIEW_ACK_MILLIS)
                .logViewWarnings(false)
                .setMembershipChangePolicy(new LoadBalancersFirst());
        BoundedMulticast multicast = new BoundedMulticast(viewRules::restricted);
        BoundedUnicast unicast = new BoundedUnicast(viewRules::restricted);
        JChannel channel = new CodedChannel(
                transport,
                discovery,
                merger,
                failures,
                new SuspectVerifier().setTimeout(VERIFY_MILLIS),
                multicast,
                unicast,
                new STABLE().setDesiredAverageGossip(STABLE_MILLIS),
                views,
                fragments);
        channel.name(spec.memberName());
        channel.addAddressGenerator(network::address);
        channel.setReceiver(receiver);
        LongSupplier refused = () -> rules.refusedMessages()
                + views.refusedMessages()
                + multicast.refusedMessages()
                + unicast.refusedMessages();
        Counts counts = new Counts(
                refused, fragments::refusedFragments, unicast::unsentMessages, transport::overflowedMessages);
        return new ClusterStack(channel, counts, discovery, merger, failures);
    }

    /**
     * Preloads the classes needed to join a cluster, by building a dummy channel and encoding a dummy message. Nothing
     * is sent over the network.
     */
    static void warmUp() {
        try {
            SafeMessages.install();
            ViewRules rules = new ViewRules(id -> null);
            new CodedChannel(
                            new SHARED_LOOPBACK(),
                            new SHARED_LOOPBACK_PING(),
                            new PartitionMerger(List::of, at -> false, rules),
                            new FailureDetector(() -> {}),
                            new SuspectVerifier(),
                            new BoundedMulticast(address -> false),
                            new BoundedUnicast(address -> false),
                            new STABLE(),
                            new BoundedViews(rules),
                            new BoundedFragments(address -> false, address -> {}))
                    .close();
            WireCodec codec = new WireCodec();
            byte[] query = codec.encode(new WireMessage.Query(WireMessage.NOTHING_KNOWN));
            LOG.trace("warmed up: {}", codec.decode(query, 0, query.length));
        } catch (Exception e) {
            LOG.debug("warming up failed; the classes are loaded when they are needed: {}", e.toString());
        }
    }
}
