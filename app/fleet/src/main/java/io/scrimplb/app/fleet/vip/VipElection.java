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
 * Decides whether this load balancer holds the virtual IP. No I/O and no clock; times are those of {@link System#nanoTime}. Not
 * thread-safe.
 *
 * <p>As in VRRP without preemption (RFC 9568), the fit member with the highest priority takes the address if no fit holder advertises it. A
 * silent holder may only be cut off from the cluster, so the address is taken from it only when nobody answers a probe on the clients'
 * network. Of two holders, the one that the clients have used keeps it.
 *
 * <p>An unfit holder keeps the address while nobody else can serve. If it cannot hear all others, it offers the address now and then: it
 * lets go, so that their probes find it free, and takes it back if none of them wants it. An unfit standby takes the address of a
 * holder that has fallen silent, if probes show that nobody else does. It may still serve static applications and error pages.
 */
final class VipElection {
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Six advertisements. Leaves half of the promised 3 s for moving the address. */
    static final long SILENCE_NANOS = 6 * TICK_NANOS;

    /** How long a process that is replaced keeps the address for the next one. */
    static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** The time limit of a hook. */
    static final long LONGEST_HOOK_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Between two offers of an unfit holder. */
    private static final long OFFER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Unanswered probes that show a free address. One is enough just after the holder has fallen silent; it may have been lost later. */
    private static final int SILENT_PROBES = 3;

    /** The same for an unfit standby. It takes longer than an offer, and than the takeover by a fit one that is not heard here. */
    private static final int LAST_RESORT_PROBES = 12;

    /**
     * Seconds after a member has fallen silent at which the holder announces the address again. That member may have taken it without
     * being able to serve, and cannot give it back.
     */
    private static final List<Integer> REMINDERS = List.of(5, 15, 30);

    private static final long REPEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How long an announcement is repeated. After a longer outage, the neighbours' caches expire by themselves. */
    private static final long REPEAT_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

    enum Step {
        NONE,
        TAKE,
        /** Takes it back after an offer, and tells nobody: the network knows this host, or a holder that is better. */
        RESUME,
        /** The network may have heard of another holder meanwhile. */
        ANNOUNCE,
        /** Repeats an announcement that the clients' network may have lost. Hooks are not called, because they report failure. */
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
    /** Addresses of the members that have fallen silent. */
    private final Set<InetSocketAddress> missing = new HashSet<>();

    private final Queue<Long> reminders = new ArrayDeque<>();
    private boolean fit;
    private boolean holds;
    private int claims;
    private Use use = Use.NONE;
    private long countedBytes;
    /** Whether it held the address when a member last fell silent. */
    private boolean incumbent;

    private boolean offered;

    /** Whether the last holder that was heard has fallen silent. */
    private boolean orphaned;

    private long nextOffer;
    private boolean probing;
    private int silentProbes;
    private long holderHeard;
    private boolean contested;
    /** When the hook of a member that has fallen silent has ended at the latest. It can outlive its process. */
    private OptionalLong strayHookEnds = OptionalLong.empty();

    private long nextRepeat;
    private long repeatUntil;
    private long listenUntil;
    private long tickedNanos;

    /**
     * @param probes whether the caller can ask the network for the address; see {@link #wantsProbe}
     * @param clientBytes all that clients have sent to this load balancer
     * @param missesOthers whether a known load balancer has vanished from the cluster without stopping
     */
    VipElection(String address, int priority, boolean probes, LongSupplier clientBytes, BooleanSupplier missesOthers) {
        this.missesOthers = missesOthers;
        this.probes = probes;
        this.clientBytes = clientBytes;
        this.address = address;
        this.priority = priority;
    }

    /** Begins to listen for a holder. Call it before the first tick. */
    void start(long now) {
        listenUntil = now + SILENCE_NANOS;
        holderHeard = now - 3 * SILENCE_NANOS;
        tickedNanos = now;
    }

    /** Holds the address from the start, as the process before this one did. */
    void inherit(Use inherited, long now) {
        tickedNanos = now;
        holds = true;
        use = inherited;
        nextOffer = now;
    }

    /** Takes nothing for a moment, because a member that has just appeared may be the holder. */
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
        // One that was not heard may have held the address, and given it up before it could say so.
        contested |= before == null
                || (before.advertisement().holds() && before.advertisement().fit() && !advertisement.holds());
        // The sender has claimed the address since its last advertisement, even if it has released it again.
        contested |= before != null && before.advertisement().claims() != advertisement.claims();
        // The provider follows the call that ends last.
        contested |= before != null && before.advertisement().taking() && !advertisement.taking();
    }

    /** Whether a member shares the address and sends advertisements. */
    boolean knows(String id) {
        return others.containsKey(id);
    }

    /** Whether another member could take the address. */
    boolean hasSuccessor() {
        return others.values().stream().anyMatch(each -> each.advertisement().fit());
    }

    /** Whether the caller should ask the network for the address, and pass the result to {@link #probed}. */
    boolean wantsProbe() {
        return probing;
    }

    void probed(boolean answered) {
        silentProbes = answered ? 0 : silentProbes + 1;
        offered &= !answered;
    }

    /**
     * Call it at least every {@link #TICK_NANOS}.
     *
     * @param draining whether it still serves its open connections, although it is not fit
     */
    Step tick(String self, boolean canServe, boolean draining, long now) {
        long pause = now - tickedNanos;
        tickedNanos = now;
        fit = canServe;
        measureUse(pause);
        if (pause > SILENCE_NANOS / 2) {
            // This process stood still, so the silence of the others means nothing.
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

    /** Only an undisputed holder repeats itself. A member that cannot be heard may be serving the clients. */
    private boolean isRepeatDue(long now) {
        boolean undisputed = holds && fit && !others.isEmpty() && missing.isEmpty() && !hearsHolder();
        return undisputed && now - nextRepeat >= 0 && repeatUntil - nextRepeat > 0;
    }

    /** The figures stand still during a conflict, so that both holders compare the same ones. */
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
        // One that took the address and has seen no client may be the one that is cut off.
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
        // Only while a holder that is alive after all would still take the clients back.
        boolean lastResort = orphaned && !fit && !draining && probes && !reminders.isEmpty();
        // An offer ends early when its reason is gone.
        boolean first = (fit || offered || lastResort)
                && (now - listenUntil >= 0 || (fit && offered))
                && others.values().stream().noneMatch(each -> goesFirst(each, self));
        int needed = lastResort ? LAST_RESORT_PROBES : now - holderHeard < 2 * SILENCE_NANOS ? 1 : SILENT_PROBES;
        // A holder that is heard here is unfit. It answers until this one has the address.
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
