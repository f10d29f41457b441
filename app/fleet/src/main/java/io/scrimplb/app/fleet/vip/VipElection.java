package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.fleet.vip.VipAdvertisement.Use;
import io.scrimplb.membership.Member;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides whether this load balancer should have the virtual IP. Performs no I/O and reads no clock; times are {@link
 * System#nanoTime} values. Not thread-safe.
 *
 * <p>Members regularly send each other their state in advertisements. The member that has the address is the
 * <em>holder</em>, and a member that can serve traffic is <em>fit</em>. The rules extend VRRP without preemption (RFC
 * 9568):
 *
 * <ul>
 * <li>If no fit holder is advertising, the fit member with the highest priority takes the address.
 * <li>A holder that has stopped advertising may still be serving clients. Its address is taken over only if it also
 * fails to answer probes on the client network.
 * <li>If there are two holders, the one that clients have been using keeps the address.
 * <li>An unfit holder keeps the address while it knows of no fit member. In case an unreachable member is fit, the
 * holder periodically releases the address (an <em>offer</em>), and takes it back if nobody else does.
 * <li>As a last resort, an unfit member takes an address that stays free after its holder has disappeared. It can at
 * least serve static applications and error pages.
 * </ul>
 */
final class VipElection {
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * Another load balancer is considered unreachable after six of its status messages in a row are missed. That takes
     * 1.5 s, which leaves half of the promised 3 s failover time for moving the virtual IP.
     */
    static final long SILENCE_NANOS = 6 * TICK_NANOS;

    /**
     * When the process that has the virtual IP is being replaced, the other load balancers wait this long for the new
     * process before they take the address.
     */
    static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Time limit for the operator's hook program, which moves a floating IP at the hosting provider. */
    static final long LONGEST_HOOK_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * If this load balancer has the virtual IP but cannot serve traffic, it briefly releases the address at this
     * interval. A healthy peer that has lost contact with it can then find the address free, and take over.
     */
    private static final long OFFER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

    /**
     * The virtual IP is considered free after this many network probes in a row get no answer. Several are needed
     * because a probe may be lost. To keep failover fast, one is enough just after the load balancer that had the
     * address has gone silent.
     */
    private static final int SILENT_PROBES = 3;

    /**
     * A load balancer that cannot serve traffic still takes the virtual IP as a last resort, once this many network
     * probes have found the address unused. The number is high, so that any healthy load balancer gets there first.
     */
    private static final int LAST_RESORT_PROBES = 12;

    /**
     * After losing contact with a peer, the load balancer that has the virtual IP announces it to the network again
     * after these delays, in seconds. The peer may have taken the address too and then failed, and the announcements
     * bring the client traffic back.
     */
    private static final List<Integer> REMINDERS = List.of(5, 15, 30);

    private static final long REPEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * How long a member keeps repeating its announcement of the virtual IP, in case a network outage has swallowed it.
     * Longer outages need no repeats, because the neighbors' address caches expire by then.
     */
    private static final long REPEAT_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

    enum Step {
        NONE,
        TAKE,
        /**
         * Take the virtual IP back without announcing it to the network.
         *
         * <p>This load balancer is unhealthy, and had released the address so that a peer could take over. None seems
         * to have done so. But if one did unnoticed, an announcement would pull the clients away from it.
         */
        RESUME,
        /**
         * Announce the virtual IP again, because the network may have started sending its traffic to another member.
         */
        ANNOUNCE,
        /**
         * Repeat the ARP or neighbor announcement of the virtual IP, in case the packet was lost. This step does not
         * run the operator's hook program.
         */
        REPEAT,
        RELEASE
    }

    private record Received(Member from, VipAdvertisement advertisement, long nanos) {}

    private final String address;
    private final int priority;
    private final Map<String, Received> others = new HashMap<>();
    private final boolean probes;
    private final LongSupplier clientBytes;
    private final BooleanSupplier missesOthers;
    /** The cluster addresses of the peers that share the virtual IP but have stopped sending status messages. */
    private final Set<InetSocketAddress> missing = new HashSet<>();

    private final Queue<Long> reminders = new ArrayDeque<>();
    private boolean fit;
    private boolean holds;
    private int claims;
    private Use use = Use.NONE;
    private long countedBytes;
    /**
     * Whether this load balancer already had the virtual IP when it last lost contact with a peer, as opposed to taking
     * it afterwards.
     */
    private boolean incumbent;

    private boolean offered;

    /**
     * Whether the virtual IP seems to be abandoned: the load balancer that had it has gone silent, and no other is
     * known to have taken over.
     */
    private boolean orphaned;

    private long nextOffer;
    private boolean probing;
    private int silentProbes;
    private long holderHeard;
    private boolean contested;
    /**
     * Set if a peer disappears while its hook program is moving the virtual IP. The program may keep running and pull
     * the address away from this host. This is the time at which its time limit ends, and the address should be
     * announced again.
     */
    private OptionalLong strayHookEnds = OptionalLong.empty();

    private long nextRepeat;
    private long repeatUntil;
    private long listenUntil;
    private long tickedNanos;

    /**
     * @param probes whether the caller can probe the network for the address; see {@link #wantsProbe}
     * @param clientBytes the total number of bytes received from clients
     * @param missesOthers whether a known load balancer has disappeared from the cluster without a clean shutdown
     */
    VipElection(String address, int priority, boolean probes, LongSupplier clientBytes, BooleanSupplier missesOthers) {
        this.missesOthers = missesOthers;
        this.probes = probes;
        this.clientBytes = clientBytes;
        this.address = address;
        this.priority = priority;
    }

    /**
     * Starts the initial waiting period, in which this member listens for another member that already has the virtual
     * IP. Must be called before the first tick.
     */
    void start(long now) {
        listenUntil = now + SILENCE_NANOS;
        holderHeard = now - 3 * SILENCE_NANOS;
        tickedNanos = now;
    }

    /**
     * Makes this load balancer the holder of the virtual IP without an election. Used when this process replaces one on
     * the same host that had the address.
     */
    void inherit(Use inherited, long now) {
        tickedNanos = now;
        holds = true;
        use = inherited;
        nextOffer = now;
    }

    /**
     * Postpones any takeover of the virtual IP for a moment, so that a member that already has the address has time to
     * say so.
     */
    void listen(long now) {
        if (listenUntil - now < SILENCE_NANOS / 2) {
            listenUntil = now + SILENCE_NANOS / 2;
        }
    }

    void receive(Member from, VipAdvertisement advertisement, long now) {
        if (!advertisement.address().equals(address)) {
            return;
        }
        Received before = others.put(from.id(), new Received(from, advertisement, now));
        others.values()
                .removeIf(each -> each.advertisement().replaced()
                        && each.from().address().equals(from.address())
                        && !each.from().id().equals(from.id()));
        missing.remove(from.address());
        if (advertisement.holds()) {
            holderHeard = now;
            offered = false;
            orphaned = false;
        }
        // Announce the virtual IP again if the sender has just become reachable. While unreachable, it may have taken
        // and released the address, leaving the network pointing at its host.
        contested |= before == null
                || (before.advertisement().holds() && before.advertisement().fit() && !advertisement.holds());
        // Also announce the virtual IP again if the sender has taken or announced it since its previous message. The
        // network may still be sending the traffic there, even if the sender has released the address again.
        contested |= before != null && before.advertisement().claims() != advertisement.claims();
        // Announce the virtual IP again when the sender's hook program has finished, because the hosting provider gives
        // the address to the member whose hook finishes last.
        contested |= before != null && before.advertisement().taking() && !advertisement.taking();
    }

    /**
     * Returns whether the load balancer with the given {@code id} shares this virtual IP and has been heard from
     * recently.
     */
    boolean knows(String id) {
        return others.containsKey(id);
    }

    /** Returns whether another member is able to take over the address. */
    boolean hasSuccessor() {
        return others.values().stream().anyMatch(each -> each.advertisement().fit());
    }

    /**
     * Returns whether the election needs to know if another host is using the virtual IP. If so, the caller should
     * probe the network and pass the result to {@link #probed}.
     */
    boolean wantsProbe() {
        return probing;
    }

    void probed(boolean answered) {
        silentProbes = answered ? 0 : silentProbes + 1;
        offered &= !answered;
    }

    /**
     * Advances the election and returns the action to take. Must be called at least every {@link #TICK_NANOS}.
     *
     * @param draining whether this member is shutting down but still serving its open connections
     */
    Step tick(String self, boolean canServe, boolean draining, long now) {
        long pause = now - tickedNanos;
        tickedNanos = now;
        fit = canServe;
        measureUse(pause);
        if (pause > SILENCE_NANOS / 2) {
            // This process was paused, which may be why it has not heard from the other load balancers. Give them time
            // to report before taking the virtual IP.
            listen(now);
            if (holds && pause > SILENCE_NANOS && hasSuccessor()) {
                holds = false;
                return Step.RELEASE;
            }
        }
        forgetSilent(now);
        boolean announce = isReminderDue(now) || contested;
        contested = false;
        Step step = holds ? keep(self, announce, draining, now) : claim(self, draining, now);
        if (step != Step.NONE && step != Step.RELEASE) {
            claims++;
        }
        if (step == Step.TAKE || step == Step.ANNOUNCE) {
            nextRepeat = now + REPEAT_INTERVAL_NANOS;
            repeatUntil = now + REPEAT_PERIOD_NANOS;
        } else if (step == Step.NONE && isRepeatDue(now)) {
            nextRepeat = now + REPEAT_INTERVAL_NANOS;
            return Step.REPEAT;
        }
        return step;
    }

    /**
     * Returns whether it is time to repeat the announcement of the virtual IP. It is repeated only if all other members
     * are reachable and none of them has the address. An unreachable member may be serving the clients, and an
     * announcement would take its traffic away.
     */
    private boolean isRepeatDue(long now) {
        boolean undisputed = holds && fit && !others.isEmpty() && missing.isEmpty() && !hearsHolder();
        return undisputed && now - nextRepeat >= 0 && repeatUntil - nextRepeat > 0;
    }

    /**
     * Updates how long this load balancer has had the virtual IP, and how much client traffic it has received. If two
     * load balancers have the address at once, these figures decide which one keeps it. Counting stops during such a
     * conflict, so that both compare the same values.
     */
    private void measureUse(long nanos) {
        long total = clientBytes.getAsLong();
        if (holds && !hearsHolder()) {
            use = new Use(use.bytes() + Math.max(0, total - countedBytes), use.millis() + nanos / 1_000_000);
        }
        countedBytes = total;
    }

    private boolean hearsHolder() {
        return others.values().stream().anyMatch(each -> each.advertisement().holds());
    }

    private boolean isReminderDue(long now) {
        // After losing contact with a peer, announce the virtual IP again only if it seems to belong here: either we
        // had it before, or clients are reaching us. Otherwise we may be the ones who are cut off, and would disturb a
        // working peer.
        return reminders.removeIf(due -> now - due >= 0) && fit && !missing.isEmpty() && (incumbent || use.bytes() > 0);
    }

    private Step keep(String self, boolean announce, boolean draining, long now) {
        if (fit || draining) {
            nextOffer = now + SILENCE_NANOS;
        }
        boolean unheard = (others.isEmpty() || !missing.isEmpty()) && missesOthers.getAsBoolean();
        if (others.values().stream().anyMatch(each -> winsConflict(each, self))) {
            holds = false;
        } else if (probes && unheard && !hasSuccessor() && now - nextOffer >= 0) {
            holds = false;
            offered = true;
            listenUntil = now + SILENCE_NANOS;
        }
        return !holds ? Step.RELEASE : announce ? Step.ANNOUNCE : Step.NONE;
    }

    private Step claim(String self, boolean draining, long now) {
        // If the load balancer that had the virtual IP has disappeared, even an unhealthy one may take the address.
        // Allow this only for a short time (see REMINDERS). If the old holder is in fact alive, it announces the
        // address during that time, which undoes the mistake.
        boolean lastResort = orphaned && !fit && !draining && probes && !reminders.isEmpty();
        // Check whether this load balancer is first in line for the virtual IP. Normally it must listen for its peers
        // for a while first. It need not wait if it gave up the address while unhealthy and has now recovered.
        boolean first = (fit || offered || lastResort)
                && (now - listenUntil >= 0 || (fit && offered))
                && others.values().stream().noneMatch(each -> goesFirst(each, self));
        int needed = lastResort ? LAST_RESORT_PROBES : now - holderHeard < 2 * SILENCE_NANOS ? 1 : SILENT_PROBES;
        // Before taking the virtual IP, probe the network to check that it is unused. Skip this if we are taking over
        // from an unhealthy peer that still has the address. That peer would answer every probe, and so block the
        // takeover forever.
        probing = first && probes && !hearsHolder() && silentProbes < needed;
        silentProbes = probing ? silentProbes : 0;
        if (!first || probing) {
            return Step.NONE;
        }
        holds = true;
        use = Use.NONE;
        incumbent = false;
        offered = false;
        orphaned = false;
        nextOffer = now + OFFER_INTERVAL_NANOS;
        return fit || lastResort ? Step.TAKE : Step.RESUME;
    }

    private void forgetSilent(long now) {
        for (Received each : List.copyOf(others.values())) {
            if (now - each.nanos() > (each.advertisement().replaced() ? REPLACEMENT_NANOS : SILENCE_NANOS)) {
                others.remove(each.from().id());
                missing.add(each.from().address());
                use = new Use(0, use.millis());
                incumbent = holds;
                orphaned |= each.advertisement().holds() && !holds && !hearsHolder();
                reminders.clear();
                REMINDERS.forEach(seconds -> reminders.add(now + TimeUnit.SECONDS.toNanos(seconds)));
                if (each.advertisement().taking()) {
                    strayHookEnds = OptionalLong.of(now + LONGEST_HOOK_NANOS);
                }
            }
        }
        if (strayHookEnds.isPresent() && now - strayHookEnds.getAsLong() >= 0) {
            strayHookEnds = OptionalLong.empty();
            contested = true;
        }
    }

    private boolean winsConflict(Received other, String self) {
        VipAdvertisement advertisement = other.advertisement();
        if (!advertisement.holds()) {
            return false;
        }
        if (advertisement.fit() != fit) {
            return advertisement.fit();
        }
        return advertisement.use().equals(use)
                ? outranks(other, self)
                : advertisement.use().compareTo(use) > 0;
    }

    private boolean goesFirst(Received other, String self) {
        VipAdvertisement advertisement = other.advertisement();
        return advertisement.fit()
                && (advertisement.holds() || (!advertisement.replaced() && (!fit || outranks(other, self))));
    }

    private boolean outranks(Received other, String self) {
        int theirs = other.advertisement().priority();
        return theirs == priority ? other.from().id().compareTo(self) < 0 : theirs > priority;
    }

    VipAdvertisement advertisement(boolean replaced, boolean taking) {
        return new VipAdvertisement(address, priority, fit, holds, use, replaced, taking, claims);
    }
}
