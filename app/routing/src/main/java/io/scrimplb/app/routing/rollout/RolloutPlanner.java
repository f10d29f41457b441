package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutPlan.Role;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.SplitSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which of an application's running versions get requests.
 *
 * <p>The rollout state designates one version as <em>current</em>. Requests go to that version and to versions
 * compatible with it. If no backend runs the designated version, the planner picks a substitute, preferring versions
 * that already get requests.
 */
final class RolloutPlanner {
    /**
     * Maximum number of an application's versions that may get requests at once. The limit is low because every pair
     * must be checked for compatibility. It also caps the number of fallback versions.
     */
    static final int MAX_VERSIONS = 16;

    private final RolloutState state;
    private final ApplicationVersion current;
    private final List<OfferedVersion> admitted = new ArrayList<>();
    private final List<Entry> serving = new ArrayList<>();
    private final List<Entry> waiting = new ArrayList<>();
    private final Set<ApplicationVersion> incompatible = new HashSet<>();
    private HashKey canaryKey = HashKey.CLIENT;

    private RolloutPlanner(RolloutState state, ApplicationVersion current) {
        this.state = state;
        this.current = current;
    }

    /**
     * Decides which versions of an application get requests.
     *
     * @param offered the distinct versions that backends offer to this load balancer, in ascending order; must not be
     *     empty
     * @param down the versions that are defined, but have no endpoint at present
     * @param elsewhere the versions that other load balancers serve. These are considered too, even if they are not in
     *     {@code offered}, so that all load balancers reach the same decision
     */
    static RolloutPlan plan(
            RolloutState state,
            List<OfferedVersion> offered,
            List<OfferedVersion> down,
            PeerReports.Summary elsewhere,
            RolloutPlan before) {
        Map<ApplicationVersion, OfferedVersion> all = new HashMap<>();
        offered.forEach(offer -> all.put(offer.version(), offer));
        Set<ApplicationVersion> servedElsewhere = new HashSet<>();
        for (List<ApplicationVersion> together : elsewhere.serving()) {
            servedElsewhere.addAll(together);
            together.forEach(version -> all.computeIfAbsent(version, v -> OfferedVersion.elsewhere(v, together)));
        }
        ApplicationVersion running = all.values().stream()
                .filter(offer -> servedElsewhere.contains(offer.version()) || !needsPromotion(offer, state, down))
                .map(OfferedVersion::version)
                .filter(version -> !state.isMarked(version, Mark.Kind.ROLLED_BACK))
                .min(successorOrder(state, before, servedElsewhere))
                .orElse(state.current());
        // A version that has crashed stays current, so that no incompatible one serves before the grace period ends.
        Optional<OfferedVersion> crashed = down.stream()
                .filter(offer -> offer.version().equals(state.current())
                        || (offer.version().equals(before.current()) && !running.equals(state.current())))
                .filter(offer -> !state.isMarked(offer.version(), Mark.Kind.ROLLED_BACK))
                .filter(offer -> all.containsKey(running) && !all.get(running).isCompatibleWith(offer))
                .filter(offer -> !all.containsKey(offer.version()))
                .findFirst();
        crashed.ifPresent(offer -> all.put(offer.version(), offer));
        ApplicationVersion current = crashed.map(OfferedVersion::version).orElse(running);
        RolloutPlanner planner = new RolloutPlanner(state, current);
        all.values().stream()
                .sorted(Comparator.comparing(
                        OfferedVersion::version,
                        Comparator.comparing((ApplicationVersion version) -> !version.equals(current))
                                .thenComparing(successors(state, current))))
                .forEach(planner::admit);
        offered.stream()
                .filter(offer -> !planner.admitted.stream().allMatch(offer::isCompatibleWith)
                        || (planner.admitted.isEmpty() && needsPromotion(offer, state, down)))
                .forEach(offer -> planner.incompatible.add(offer.version()));
        // No takeover will come while other load balancers can reach the active version.
        boolean mayEnd = (!planner.admitted.removeIf(OfferedVersion::isElsewhere) || crashed.isPresent())
                && !elsewhere.onlyUnreachable();
        if (!planner.admitted.isEmpty()) {
            planner.divide();
        }
        // Let clients pick a version by header or cookie only while at least one version is in service. Otherwise, a
        // client could reach a standby version without passing its access filters.
        Optional<HashKey> pin = planner.admitted.isEmpty() ? Optional.empty() : pin(offered);
        return planner.result(mayEnd, pin);
    }

    /** Returns whether an incompatible version has replaced this one, and the operator has not taken that back. */
    private static boolean needsPromotion(OfferedVersion offer, RolloutState state, List<OfferedVersion> down) {
        OfferedVersion current = down.stream()
                .filter(stopped -> stopped.version().equals(state.current()))
                .findFirst()
                .orElseGet(() -> OfferedVersion.elsewhere(state.current(), List.of()));
        return state.isMarked(offer.version(), Mark.Kind.REPLACED)
                && state.mark(state.current()).isEmpty()
                && !offer.isCompatibleWith(current);
    }

    /**
     * Returns a plan that gives no version any requests. It is used until the other load balancers have reported which
     * versions they use.
     */
    static RolloutPlan undecided(RolloutState state, List<OfferedVersion> offered) {
        RolloutPlanner planner = new RolloutPlanner(state, state.current());
        offered.forEach(offer -> planner.keep(offer, Role.WAITING, RolloutPlan.UNDECIDED));
        offered.forEach(offer -> planner.incompatible.add(offer.version()));
        return planner.result(false, Optional.empty());
    }

    private RolloutPlan result(boolean mayEnd, Optional<HashKey> pin) {
        List<Entry> all = new ArrayList<>(serving);
        all.addAll(waiting);
        return new RolloutPlan(current, all, split(mayEnd, pin));
    }

    /**
     * Returns the {@code pin} setting: the header or cookie that lets clients request a specific version. If the
     * versions disagree, the highest version's setting wins.
     */
    private static Optional<HashKey> pin(List<OfferedVersion> offered) {
        return offered.stream()
                .flatMap(offer -> offer.settings().pin().stream())
                .reduce((lower, higher) -> higher);
    }

    /**
     * Ranks the candidates for the application's current version, best first. Versions that already get requests are
     * preferred.
     */
    private static Comparator<ApplicationVersion> successorOrder(
            RolloutState state, RolloutPlan before, Set<ApplicationVersion> servedElsewhere) {
        Set<ApplicationVersion> served = new HashSet<>(before.serving());
        // Favor our current version only if no other load balancer serves a different one. Load balancers that each
        // favor their own version might never agree.
        boolean agreed = !served.addAll(servedElsewhere);
        // While a real version is serving, rank unversioned endpoints (NONE) last. NONE is compatible with every
        // version, so making it current could let two incompatible versions serve together.
        boolean versioned = before.versions().stream()
                .anyMatch(entry -> entry.role() == Role.SERVING
                        && !entry.version().equals(ApplicationVersion.NONE)
                        && state.mark(entry.version()).isEmpty());
        return Comparator.comparing(
                        (ApplicationVersion version) -> versioned && version.equals(ApplicationVersion.NONE))
                .thenComparing(version -> !version.equals(state.current()))
                .thenComparing(version -> !(agreed && version.equals(before.current()) && served.contains(version)))
                .thenComparing(version -> !served.contains(version))
                .thenComparing(successors(state, state.current()));
    }

    /**
     * Orders the possible successors of a version, best first. In order of importance, the best successor is:
     *
     * <ol>
     * <li>not on hold, replaced or rolled back
     * <li>in the same release line
     * <li>an upgrade rather than a downgrade
     * <li>the nearest version
     * </ol>
     *
     * @param reference the version to replace
     */
    private static Comparator<ApplicationVersion> successors(RolloutState state, ApplicationVersion reference) {
        return Comparator.comparing((ApplicationVersion version) ->
                        state.mark(version).map(mark -> mark.kind().ordinal()).orElse(-1))
                .thenComparing(version -> !version.isSameReleaseLine(reference))
                .thenComparing(version -> version.compareTo(reference) < 0)
                .thenComparing((first, second) ->
                        first.compareTo(reference) < 0 ? second.compareTo(first) : first.compareTo(second));
    }

    private void admit(OfferedVersion other) {
        Mark mark = state.mark(other.version()).orElse(null);
        if (mark != null && mark.kind() == Mark.Kind.ROLLED_BACK) {
            keep(other, Role.ROLLED_BACK, "gets no requests, because " + mark.why());

        } else if (other.version().equals(current)) {
            admitted.add(other);
        } else if (mark != null && mark.kind() == Mark.Kind.REPLACED) {
            keep(other, Role.REPLACED, "gets no requests, because " + mark.why());
        } else if (mark != null
                && !(state.step().canary().equals(other.version())
                        && other.settings().hasCanary())) {
            keep(other, Role.WAITING, "waits, because " + mark.why());
        } else {
            objection(other).ifPresentOrElse(why -> keep(other, Role.WAITING, why), () -> admitted.add(other));
        }
    }

    private Optional<String> objection(OfferedVersion other) {
        if (admitted.size() >= MAX_VERSIONS) {
            return Optional.of("waits, because " + MAX_VERSIONS + " versions are already serving");
        }
        return admitted.stream()
                .filter(offer -> !offer.isCompatibleWith(other))
                .findFirst()
                .map(offer -> "waits, because it is not compatible with " + offer.version()
                        + (offer.isElsewhere() ? ", which this load balancer cannot reach" : "")
                        + "; to switch, drain the serving version or promote the waiting one");
    }

    private void keep(OfferedVersion other, Role role, String why) {
        if (!other.isElsewhere()) {
            waiting.add(entry(other, role, 0, why));
        }
    }

    private Entry entry(OfferedVersion offer, Role role, int percent, String why) {
        boolean held = !offer.version().equals(current) && state.isMarked(offer.version(), Mark.Kind.HELD);
        return new Entry(offer.version(), offer.endpoints(), role, percent, held, why);
    }

    /**
     * Divides the traffic among the accepted versions. Each version is assigned a role: regular, canary or spare. A
     * spare gets only overflow traffic.
     */
    private void divide() {
        admitted.sort(Comparator.comparing(OfferedVersion::version).reversed());
        List<OfferedVersion> canaries = admitted.stream()
                .filter(offer ->
                        !offer.version().equals(current) && offer.settings().hasCanary())
                // A canary serves only a share of the clients, so at least one version must be left to serve the rest.
                // That is normally the current version, but it may be unreachable.
                .limit(admitted.size() - 1L)
                .toList();
        RolloutSettings.Prefer prefer =
                canaries.isEmpty() ? admitted.get(0).settings().prefer() : RolloutSettings.Prefer.NONE;
        admitted.removeAll(canaries);
        if (prefer == RolloutSettings.Prefer.LOWER) {
            Collections.reverse(admitted);
        }
        OfferedVersion first = admitted.get(0);
        for (OfferedVersion offer : admitted) {
            if (offer.equals(first) || prefer == RolloutSettings.Prefer.NONE) {
                serving.add(entry(offer, Role.SERVING, 0, "serves"));
            } else {
                serving.add(entry(offer, Role.SPARE, 0, "gets the requests that " + first.version() + " cannot take"));
            }
        }
        if (!canaries.isEmpty()) {
            addCanary(canaries.get(0), canaries.subList(1, canaries.size()));
        }
    }

    /**
     * Adds a canary version to the plan, with the percentage of clients that it should currently receive.
     *
     * @param lower the lower versions that are also configured as canaries. They are added as waiting, because only one
     *     canary runs at a time
     */
    private void addCanary(OfferedVersion canary, List<OfferedVersion> lower) {
        canaryKey = canary.settings().canaryKey();
        int percent = canary.settings().canary(state.stepOf(canary.version())).orElseThrow();
        Mark held = state.mark(canary.version()).orElse(null);
        String why = "gets " + percent + " % of the clients" + (held == null ? "" : ", and " + held.why());
        serving.add(entry(canary, Role.CANARY, percent, why));
        String behind = "waits, because " + canary.version() + " is the canary";
        waiting.addAll(
                0,
                lower.stream()
                        .map(other -> entry(other, Role.WAITING, 0, behind))
                        .toList());
    }

    private SplitSpec split(boolean mayEnd, Optional<HashKey> pin) {
        Set<String> together = serving.stream()
                .filter(entry -> entry.role() == Role.SERVING)
                .map(entry -> entry.version().text())
                .collect(Collectors.toSet());
        int all = serving.size() + waiting.size();
        if (together.size() == all && (all == 1 || pin.isEmpty())) {
            return SplitSpec.NONE;
        }
        List<SplitSpec.Group> groups = new ArrayList<>(List.of(new SplitSpec.Group(together, 100, false)));
        Stream.concat(serving.stream(), waiting.stream())
                .filter(entry -> entry.role() != Role.SERVING && entry.role() != Role.ROLLED_BACK)
                .limit(MAX_VERSIONS)
                .forEach(entry -> groups.add(new SplitSpec.Group(
                        Set.of(entry.version().text()),
                        entry.percent(),
                        entry.role().waits(),
                        incompatible.contains(entry.version()))));
        boolean hasSuccessor = waiting.stream()
                .anyMatch(entry -> entry.role() == Role.WAITING && incompatible.contains(entry.version()));
        return new SplitSpec(groups, canaryKey, pin, mayEnd && hasSuccessor);
    }
}
