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
 * Decides whether this load balancer should hold the virtual IP. Performs no I/O and reads no clock; times are {@link
 * System#nanoTime} values. Not thread-safe.
 *
 * <p>Members regularly send each other status messages (advertisements). The <em>holder</em> is the member that has the
 * address. A member is <em>fit</em> if it can serve traffic. The rules are based on non-preemptive VRRP (RFC 9568):
 *
 * <ul>
 * <li>If there is no fit holder, the fit member with the highest priority takes the address.
 * <li>A silent holder may still be serving clients, so the address is probed before a takeover.
 * <li>If there are two holders, the one that clients have been using wins.
 * <li>An unfit holder keeps the address until a fit member appears. It also releases the address briefly now and then
 * (an <em>offer</em>), in case a fit member is out of contact.
 * <li>As a last resort, an unfit member takes an abandoned address. It can at least serve static applications and error
 * pages.
 * </ul>
 */
final class VipElection {
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * How long a peer may be silent before it counts as unreachable (1.5 s). This leaves half of the 3 s failover
     * target for moving the virtual IP.
     */
    static final long SILENCE_NANOS = 6 * TICK_NANOS;

    /** How long peers leave the virtual IP alone while the holder's process is being replaced. */
    static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Time limit for the operator's hook program, which moves a floating IP at the hosting provider. */
    static final long LONGEST_HOOK_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * How often an unhealthy load balancer briefly releases the virtual IP. This gives a healthy peer a chance to take
     * over, even if cluster messages are not getting through.
     */
    private static final long OFFER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

    /**
     * The virtual IP counts as unused after three unanswered probes in a row, to allow for packet loss. One probe is
     * enough if the holder has just gone silent.
     */
    private static final int SILENT_PROBES = 3;

    /**
     * After 12 unanswered probes, even an unhealthy load balancer takes the virtual IP. Healthy load balancers need at
     * most three probes, so they get there first.
     */
    private static final int LAST_RESORT_PROBES = 12;

    /**
     * When to re-announce the virtual IP, in seconds after losing contact with a peer. This brings the traffic back if
     * the peer took the address just before failing.
     */
    private static final List<Integer> REMINDERS = List.of(5, 15, 30);

    private static final long REPEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * How long to keep repeating an announcement of the virtual IP, in case packets are being lost. After this time,
     * the neighbors' address caches have expired anyway.
     */
    private static final long REPEAT_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

    enum Step {
        NONE,
        TAKE,
        /**
         * Take back the virtual IP that we released while unhealthy, because no peer seems to have taken over. Send no
         * ARP announcement, which could steal traffic from a peer that we cannot hear.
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

    /** The time that peers get to notice that a backend has failed for them too. Moving the address would not help then. */
    private static final long CUT_OFF_NANOS = TimeUnit.SECONDS.toNanos(5);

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
    private int lostApplications;
    /** When no fit peer last reached more applications than this member. */
    private long reachedMostAt;

    private boolean holds;
    private int claims;
    private Use use = Use.NONE;
    private long countedBytes;
    /**
     * Whether this load balancer already had the virtual IP when it last lost contact with a peer, and has kept the
     * address since.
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
    private long holderLastSeen;
    private boolean contested;
    /**
     * When to announce the virtual IP again after losing contact with a peer in the middle of its takeover. The peer's
     * takeover script can still divert our traffic until this time.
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
     * Starts the election by waiting to hear whether a peer already has the virtual IP. Must be called before the first
     * tick.
     */
    void start(long now) {
        listenUntil = now + SILENCE_NANOS;
        holderLastSeen = now - 3 * SILENCE_NANOS;
        reachedMostAt = now;
        tickedNanos = now;
    }

    /** Takes over the virtual IP during a process handover, without an election. */
    void inherit(Use inherited, long now) {
        tickedNanos = now;
        holds = true;
        use = inherited;
        reachedMostAt = now;
        nextOffer = now;
    }

    /** Briefly postpones any takeover, to give the current holder of the virtual IP time to report. */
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
                .removeIf(peer -> peer.advertisement().replaced()
                        && peer.from().address().equals(from.address())
                        && !peer.from().id().equals(from.id()));
        missing.remove(from.address());
        if (advertisement.holds()) {
            holderLastSeen = now;
            offered = false;
            orphaned = false;
        }
        // A peer may have briefly held the virtual IP while we could not hear it, and the network may still be sending
        // traffic to that peer. So announce the address again whenever a peer reappears.
        contested |= before == null
                || (before.advertisement().holds() && before.advertisement().fit() && !advertisement.holds());
        // Each peer counts how often it has claimed the virtual IP. A new claim may have diverted our traffic, so
        // announce the address again if we hold it.
        contested |= before != null && before.advertisement().claims() != advertisement.claims();
        // A peer that has just finished its takeover script may also have diverted the virtual IP's traffic. If we
        // still hold the address, we must announce it again.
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
        return others.values().stream().anyMatch(peer -> peer.advertisement().fit());
    }

    /**
     * Returns whether the election needs to know if another host is using the virtual IP. If so, the caller should
     * probe the network and pass the result to {@link #probed}.
     */
    boolean wantsProbe() {
        return probing;
    }

    /**
     * Sets the number of applications whose backends this member cannot reach. It still serves the rest, so it gives way
     * only to a peer that has lost fewer.
     */
    void setLostApplications(int count) {
        lostApplications = count;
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
        if (others.values().stream()
                .map(Received::advertisement)
                .noneMatch(peer -> peer.fit() && peer.lostApplications() < lostApplications)) {
            reachedMostAt = now;
        }
        fit = canServe && now - reachedMostAt < CUT_OFF_NANOS;
        measureUse(pause);
        if (pause > SILENCE_NANOS / 2) {
            // This process was paused and may have missed messages from its peers. Listen for a while before trying to
            // take the virtual IP.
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
     * Returns whether to repeat our announcement of the virtual IP now. To avoid stealing traffic, we stay silent
     * whenever a peer might also hold the address.
     */
    private boolean isRepeatDue(long now) {
        boolean undisputed = holds && fit && !others.isEmpty() && missing.isEmpty() && !seesHolder();
        return undisputed && now - nextRepeat >= 0 && repeatUntil - nextRepeat > 0;
    }

    /**
     * Tracks the time and traffic since we took the virtual IP. If two load balancers both hold the address, these
     * numbers decide who keeps it. The numbers are frozen during such a conflict, so that both sides compare the same
     * values.
     */
    private void measureUse(long nanos) {
        long total = clientBytes.getAsLong();
        if (holds && !seesHolder()) {
            use = new Use(use.bytes() + Math.max(0, total - countedBytes), use.millis() + nanos / 1_000_000);
        }
        countedBytes = total;
    }

    private boolean seesHolder() {
        return others.values().stream().anyMatch(peer -> peer.advertisement().holds());
    }

    private boolean isReminderDue(long now) {
        // A silent peer may still be serving the virtual IP, and our announcement could steal its traffic. So announce
        // only if the address was already ours, or if clients are reaching us.
        return reminders.removeIf(due -> now - due >= 0) && fit && !missing.isEmpty() && (incumbent || use.bytes() > 0);
    }

    private Step keep(String self, boolean announce, boolean draining, long now) {
        if (fit || draining) {
            nextOffer = now + SILENCE_NANOS;
        }
        boolean peersSilent = (others.isEmpty() || !missing.isEmpty()) && missesOthers.getAsBoolean();
        if (others.values().stream().anyMatch(peer -> winsConflict(peer, self))) {
            holds = false;
        } else if (probes && peersSilent && !hasSuccessor() && now - nextOffer >= 0) {
            holds = false;
            offered = true;
            listenUntil = now + SILENCE_NANOS;
        }
        return !holds ? Step.RELEASE : announce ? Step.ANNOUNCE : Step.NONE;
    }

    private Step claim(String self, boolean draining, long now) {
        // As a last resort, an unhealthy load balancer may take the virtual IP just after the holder goes silent. A
        // mistake is harmless this early, because a surviving holder is still sending announcements that win the
        // traffic back.
        boolean lastResort = orphaned && !fit && !draining && probes && !reminders.isEmpty();
        // Check whether we are first in line for the virtual IP. We normally listen for a short time before deciding,
        // so that peers with a higher priority can claim the address.
        boolean first = (fit || offered || lastResort)
                && (now - listenUntil >= 0 || (fit && offered))
                && others.values().stream().noneMatch(peer -> hasPriority(peer, self));
        int needed = lastResort ? LAST_RESORT_PROBES : now - holderLastSeen < 2 * SILENCE_NANOS ? 1 : SILENT_PROBES;
        // Check that the virtual IP is unused before taking it. Do not probe when taking over from an unhealthy peer
        // that still holds the address. That peer would answer every probe and block the takeover forever.
        probing = first && probes && !seesHolder() && silentProbes < needed;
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
        for (Received peer : List.copyOf(others.values())) {
            if (now - peer.nanos() > (peer.advertisement().replaced() ? REPLACEMENT_NANOS : SILENCE_NANOS)) {
                others.remove(peer.from().id());
                missing.add(peer.from().address());
                use = new Use(0, use.millis());
                incumbent = holds;
                orphaned |= peer.advertisement().holds() && !holds && !seesHolder();
                reminders.clear();
                REMINDERS.forEach(seconds -> reminders.add(now + TimeUnit.SECONDS.toNanos(seconds)));
                if (peer.advertisement().taking()) {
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

    private boolean hasPriority(Received other, String self) {
        VipAdvertisement advertisement = other.advertisement();
        return advertisement.fit()
                && (advertisement.holds() || (!advertisement.replaced() && (!fit || outranks(other, self))));
    }

    private boolean outranks(Received other, String self) {
        int theirs = other.advertisement().priority();
        return theirs == priority ? other.from().id().compareTo(self) < 0 : theirs > priority;
    }

    VipAdvertisement advertisement(boolean replaced, boolean taking) {
        return new VipAdvertisement(address, priority, fit, holds, use, replaced, taking, claims, lostApplications);
    }
}
