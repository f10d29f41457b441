package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.DialResult;
import io.scrimplb.membership.transport.MemberAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.Discovery;
import org.jgroups.protocols.PingData;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.ByteArray;
import org.jgroups.util.NameCache;
import org.jgroups.util.Responses;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the cluster by contacting the seed addresses. Previously seen load balancers are also tried, in case the seed
 * list is unavailable.
 *
 * <p>If no other member is found, a load balancer creates a new cluster, whereas a backend keeps searching.
 *
 * <p>A load balancer may also find a cluster that it cannot join, for example because the secrets differ. It then keeps
 * searching rather than create a second cluster.
 */
final class SeedDiscovery extends Discovery {
    /** Thrown if this member is closed while joining. */
    static final class JoinAbortedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        JoinAbortedException() {
            super("closed while joining", null, false, false);
        }
    }

    private static final Logger log = LoggerFactory.getLogger(SeedDiscovery.class);
    /** Timeout for a discovery request. */
    private static final long SEARCH_MILLIS = 400;
    /** Delay after the first unsuccessful search. It grows with each retry, up to the maximum. */
    private static final long PAUSE_MILLIS = 200;

    private static final long LONGEST_PAUSE_MILLIS = 2_000;
    /** Interval at which a starting load balancer checks whether it may create a cluster. */
    private static final long STEP_MILLIS = 20;
    /** How long a load balancer waits for the seeds to accept a TCP connection before it creates a cluster. */
    private static final long CONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);
    /** How long to wait for a connected seed to identify itself and report its coordinator. */
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Maximum number of load balancer addresses remembered from earlier views. */
    private static final int MAX_REMEMBERED = 16;

    private static final long REMEMBERED_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Role role;
    private final Supplier<ResolvedSeeds> seeds;
    private final Function<InetSocketAddress, DialResult> dialResult;
    private final SeedDiagnosis diagnosis;
    private final LongSupplier clock;
    private final Semaphore wake = new Semaphore(0);
    private final Map<IpAddress, Long> remembered = new LinkedHashMap<>();
    private volatile boolean givenUp;
    private @Nullable String logged;

    /** Whether a search has succeeded. JGroups searches again only if joining has failed. */
    private boolean foundBefore;

    /**
     * Creates the protocol.
     *
     * @param seeds supplies the most recently read seeds
     * @param dialResult returns the result of the last connection attempt to an address
     * @param clock a time source like {@link System#nanoTime}
     */
    SeedDiscovery(
            Role role,
            Supplier<ResolvedSeeds> seeds,
            Function<InetSocketAddress, DialResult> dialResult,
            SeedDiagnosis diagnosis,
            LongSupplier clock) {
        this.role = role;
        this.seeds = seeds;
        this.dialResult = dialResult;
        this.diagnosis = diagnosis;
        this.clock = clock;
        setId(ClassConfigurator.getProtocolId(TCPPING.class));
        // Include all known members in discovery responses, so that members learn each other's addresses.
        returnEntireCache(true);
    }

    /** Makes a running join fail with {@link JoinAbortedException}. */
    void giveUp() {
        givenUp = true;
        diagnosis.searchEnded();
        wake.release();
    }

    /** Triggers an immediate search because the seeds have been reread. */
    void seedsRead() {
        wake.release();
    }

    @Override
    public boolean isDynamic() {
        return false;
    }

    @Override
    public Object down(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            // The previous view may be older than the time for which addresses are remembered.
            if (view != null) {
                remember(view);
            }
            remember(event.arg());
        }
        return super.down(event);
    }

    @Override
    public Responses findMembers(@Nullable List<Address> members, boolean initial, boolean async, long timeout) {
        if (!initial) {
            return super.findMembers(members, initial, async, timeout);
        }
        // Keep searching until we find a cluster or are stopped. JGroups passes its join timeout here, but we do
        // not want a time limit on the search.
        long pause = PAUSE_MILLIS;
        long started = clock.getAsLong();
        while (!givenUp) {
            if (role == Role.BACKEND) {
                logSeeds();
            }
            wake.drainPermits();
            Responses responses = super.findMembers(members, true, false, SEARCH_MILLIS);
            if (answered(responses, started)) {
                diagnosis.searchEnded();
                for (PingData found : responses) {
                    if (foundBefore && found.isCoord()) {
                        MemberAddress.decode(found.getAddress()).ifPresent(diagnosis::coordinatorFound);
                    }
                }
                foundBefore = true;
                return responses;
            }
            responses.done();
            weedOutCompletedDiscoveryResponses();
            diagnosis.searchFailed(seeds.get());
            pause(pause);
            pause = Math.min(LONGEST_PAUSE_MILLIS, pause * 3 / 2);
        }
        throw new JoinAbortedException();
    }

    /**
     * Waits for a response from a cluster coordinator. A load balancer stops waiting early if it can create the cluster
     * itself.
     *
     * @return whether the search for a cluster is over
     */
    private boolean answered(Responses responses, long started) {
        if (role == Role.BACKEND) {
            responses.waitFor(SEARCH_MILLIS);
            return hasCoordinator(responses);
        }
        for (long waited = 0; waited < SEARCH_MILLIS && !givenUp; waited += STEP_MILLIS) {
            if (hasCoordinator(responses)) {
                return true;
            }
            if (responses.isEmpty() && mayFound(started)) {
                diagnosis.checkSeeds(seeds.get());
                // Nobody has answered, and there is no reason to wait longer. Ending the search with no responses makes
                // JGroups create a new cluster.
                responses.done();
                return true;
            }
            responses.waitFor(STEP_MILLIS);
        }
        // No coordinator answered, so any responses come from members that are also looking for a cluster. If there are
        // such members, end the search and let JGroups pick a member to create the cluster.
        return !responses.isEmpty();
    }

    /**
     * Returns whether it is safe to create a new cluster. Every seed must have had time to reply, and there must be no
     * sign of an existing cluster.
     */
    boolean mayFound(long started) {
        long waited = clock.getAsLong() - started;
        for (IpAddress target : targets()) {
            DialResult.Outcome outcome = dialResult(target).outcome();
            if (outcome.forbidsNewCluster()
                    || (outcome == DialResult.Outcome.UNKNOWN && waited < CONNECT_NANOS)
                    || (outcome == DialResult.Outcome.CONNECTED && waited < ANSWER_NANOS)
                    || (outcome == DialResult.Outcome.MEMBER && waited < ANSWER_NANOS)) {
                return false;
            }
        }
        return true;
    }

    private DialResult dialResult(IpAddress at) {
        return dialResult.apply(new InetSocketAddress(at.getIpAddress(), at.getPort()));
    }

    @Override
    protected void findMembers(@Nullable List<Address> members, boolean initial, Responses responses) {
        PhysicalAddress own = (PhysicalAddress) down(new Event(Event.GET_PHYSICAL_ADDRESS, local_addr));
        PingData data = new PingData(local_addr, false, NameCache.get(local_addr), own);
        if (members != null && members.size() <= max_members_in_discovery_request) {
            data.mbrs(members);
        }
        ByteArray payload = marshal(data);
        PingHeader header = new PingHeader(PingHeader.GET_MBRS_REQ)
                .clusterName(cluster_name)
                .initialDiscovery(initial);
        for (PhysicalAddress target : targets()) {
            if (target.equals(own)) {
                continue;
            }
            Message request = new BytesMessage(target)
                    .setFlag(Message.Flag.DONT_BUNDLE, Message.Flag.OOB)
                    .setFlag(Message.TransientFlag.DONT_LOOPBACK)
                    .putHeader(id, header)
                    .setArray(payload);
            send(request);
        }
    }

    private void send(Message request) {
        try {
            down_prot.down(request);
        } catch (RuntimeException e) {
            log.debug("cannot send a discovery request to {}: {}", request.getDest(), e.getMessage());
        }
    }

    /** Returns the addresses of the seeds and of load balancers from the current or earlier views. */
    Collection<IpAddress> targets() {
        Set<IpAddress> targets = new LinkedHashSet<>(seeds.get().addresses());
        long now = clock.getAsLong();
        synchronized (remembered) {
            remembered.values().removeIf(seen -> now - seen > REMEMBERED_NANOS);
            targets.addAll(remembered.keySet());
        }
        return targets;
    }

    private void remember(View view) {
        List<IpAddress> loadBalancers = new ArrayList<>();
        for (Address address : view.getMembers()) {
            MemberAddress.decode(address)
                    .filter(member -> member.role() == Role.LOAD_BALANCER)
                    .map(Member::address)
                    .ifPresent(at -> loadBalancers.add(new IpAddress(at)));
        }
        long now = clock.getAsLong();
        synchronized (remembered) {
            for (IpAddress address : loadBalancers) {
                remembered.remove(address);
                remembered.put(address, now);
            }
            Iterator<IpAddress> oldest = remembered.keySet().iterator();
            while (remembered.size() > MAX_REMEMBERED) {
                oldest.next();
                oldest.remove();
            }
        }
    }

    /** Logs the addresses that are searched, once for each change. */
    private void logSeeds() {
        ResolvedSeeds resolved = seeds.get();
        Set<String> addresses = new LinkedHashSet<>(resolved.bySeed().keySet());
        List<IpAddress> named = resolved.addresses();
        for (IpAddress target : targets()) {
            if (!named.contains(target)) {
                addresses.add(AddressText.of(new InetSocketAddress(target.getIpAddress(), target.getPort())));
            }
        }
        String line = addresses.isEmpty()
                ? "looking for a load balancer, but the provider lists no addresses yet"
                : "looking for a load balancer at " + String.join(", ", addresses);
        // Do not log the same line twice in a row. Also do not report an empty seed list before the list has been read.
        if ((resolved.read() || !addresses.isEmpty()) && !line.equals(logged)) {
            logged = line;
            log.info(line);
        }
    }

    private void pause(long millis) {
        long jittered = millis * 3 / 4 + ThreadLocalRandom.current().nextLong(millis / 2 + 1);
        try {
            boolean woken = wake.tryAcquire(jittered, TimeUnit.MILLISECONDS);
            log.trace("searching again, woken {}", woken);
        } catch (InterruptedException e) {
            givenUp = true;
            Thread.currentThread().interrupt();
        }
    }

    private static boolean hasCoordinator(Responses responses) {
        for (PingData found : responses) {
            if (found.isCoord()) {
                return true;
            }
        }
        return false;
    }
}
