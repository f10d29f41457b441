package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.settings.Lineage;
import io.scrimplb.app.routing.planner.Guard.Layer;
import io.scrimplb.app.routing.planner.Guard.Protection;
import io.scrimplb.proxy.spec.AccessSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;

/**
 * Decides whether one definition may have the route of one guard. It may if each recorded protection is {@linkplain
 * #isKept kept}, {@linkplain #isWithdrawn withdrawn} or {@linkplain #isReplaced replaced}. These are sentences 2 to 4 of
 * "The rule of the guards" in {@code architecture.md}, and {@link Guards} has the other two.
 */
final class GuardRule {

    private final RegistryPolicy policy;
    private final Candidate candidate;
    private final String holder;
    private final List<Protection> guard;

    /**
     * @param holder the name under which the route was served
     * @param guard the recorded protections. Replicas of one definition each have their own
     */
    GuardRule(RegistryPolicy policy, Candidate candidate, String holder, List<Protection> guard) {
        this.policy = policy;
        this.candidate = candidate;
        this.holder = holder;
        this.guard = guard;
    }

    /** Returns the recorded protections that hold the definition back. */
    List<Protection> unmet() {
        return guard.stream()
                .filter(recorded -> !isKept(recorded) && !isWithdrawn(recorded) && !isReplaced(recorded))
                .toList();
    }

    // ---- Kept: the definition has the same filters, or the same source admits nobody else.

    private boolean isKept(Protection recorded) {
        return candidate.accessHashes().contains(recorded.hash())
                || candidate.protections().stream().anyMatch(offered -> admitsNobodyElse(offered, recorded));
    }

    private boolean admitsNobodyElse(Protection offered, Protection recorded) {
        // An old container may merely have restarted, and an absent machine may have changed since.
        boolean mayBeStale = recorded.layer() == Layer.DEFINITION
                && (candidate.application().isContainer() || candidate.source().isAbsent());
        return offered.source().equals(recorded.source())
                && !mayBeStale
                && (offered.includes(recorded) || Audience.admitNoMore(offered.audiences(), recorded.audiences()));
    }

    // ---- Withdrawn: the source that set the protection is present, in a state that follows from the recorded one.

    /** Returns whether the operator has changed or removed a protection where it was set. */
    boolean isWithdrawn(Protection recorded) {
        if (recorded.layer() == Layer.OVERRIDE) {
            // The record has been moved to the current revision if that follows from it; see atCurrentRevision.
            return candidate.protections().stream()
                    .anyMatch(offered -> offered.source().equals(recorded.source())
                            && offered.timeMillis() == recorded.timeMillis());
        }
        if (candidate.source().isAbsent()) {
            // The last word of an absent machine can change its own filters, but cannot remove them.
            return candidate.protectsItself() && isLater(candidate.definition(), recorded) && followsFrom(recorded);
        }
        // Replicas have the same filters, so each of them speaks for all.
        return guard.stream().anyMatch(this::followsFrom);
    }

    private boolean followsFrom(Protection recorded) {
        Definition definition = candidate.definition();
        if (!recorded.source().equals(definition.identity()) || lacksOuterSetting(recorded)) {
            return false;
        }
        return definition.timeMillis() == recorded.timeMillis()
                ? hasChangedInPlace(recorded)
                : isLater(definition, recorded) && hasSeenRevision(recorded);
    }

    private static boolean isLater(Definition definition, Protection recorded) {
        return definition.timeMillis() > recorded.timeMillis();
    }

    /** A later revision of a document may have been written at a load balancer that had missed the protection. */
    private boolean hasSeenRevision(Protection recorded) {
        Origin origin = candidate.application().origin();
        if (origin.kind() != Origin.Kind.DOCUMENT) {
            return true;
        }
        Lineage stored = policy.shared().lineage(origin.id());
        return stored.descendsFrom(recorded.timeMillis())
                || (origin.timeMillis() == Definition.UNSAVED && stored.stampMillis() == recorded.timeMillis());
    }

    /**
     * Filters can change without a new time, through a variable or an included file. A container's labels cannot, so if
     * it has lost all its filters, or those that applied to every request, they came from something that is missing.
     */
    private boolean hasChangedInPlace(Protection recorded) {
        boolean hasLostFilters = candidate.application().isContainer()
                && (ownSettings().accessHashes().isEmpty() || (recorded.closesContainer() && !closesContainer()));
        return holder.equals(candidate.name()) && !hasLostFilters;
    }

    /** Returns whether a setting that added to the protection, such as {@code docker.constraint}, is missing or restored. */
    private boolean lacksOuterSetting(Protection recorded) {
        boolean missingOrOlder = !candidate.application().origin().consulted().containsAll(recorded.protectedBy())
                || hasOlderConfig(recorded);
        // The settings for containers only keep those private that do not protect themselves.
        return (missingOrOlder && !closesContainer()) || inheritsOlderFilters(recorded);
    }

    private boolean hasOlderConfig(Protection recorded) {
        long configMillis = candidate.application().origin().configMillis();
        return configMillis != 0 && configMillis < recorded.configMillis();
    }

    /** The filters of a restored configuration file do not become new when a container is re-created. */
    private boolean inheritsOlderFilters(Protection recorded) {
        return hasOlderConfig(recorded)
                && !candidate.application().origin().protectedBy().isEmpty();
    }

    private boolean closesContainer() {
        return candidate.application().isContainer()
                && restrictEveryRequest(ownSettings().filters());
    }

    private SettingsLayer ownSettings() {
        return candidate.application().options().settings();
    }

    /** A later revision is not enough, because it may have been written at a load balancer that had missed the protection. */
    static boolean isRemovedFromOverride(RegistryPolicy policy, Protection protection) {
        return protection.layer() == Layer.OVERRIDE
                && lineage(policy, protection).descendsFrom(protection.timeMillis())
                && policy.claims().operatorSettings(protection.source()).isPresent()
                && currentHash(policy, protection).isEmpty();
    }

    /** A guard follows the edits of its override even while nothing is served, because the store forgets old revisions. */
    static Protection atCurrentRevision(RegistryPolicy policy, Protection protection) {
        if (protection.layer() != Layer.OVERRIDE
                || currentHash(policy, protection).isEmpty()) {
            return protection;
        }
        Lineage lineage = lineage(policy, protection);
        boolean restored = lineage.stampMillis() > protection.timeMillis()
                && currentHash(policy, protection).equals(protection.hash());
        return restored || lineage.descendsFrom(protection.timeMillis())
                ? protection.withTime(lineage.stampMillis())
                : protection;
    }

    private static Lineage lineage(RegistryPolicy policy, Protection override) {
        return policy.shared().overrideLineage(override.source());
    }

    private static String currentHash(RegistryPolicy policy, Protection override) {
        return policy.claims().defaults().overrideSettings(override.source()).accessHash();
    }

    // ---- Replaced: a later definition or override has new filters, and every request is restricted.

    private boolean isReplaced(Protection recorded) {
        return hasNewFilters(recorded) && isRestrictedBeyondDefaults(policy, candidate);
    }

    /**
     * Returns whether a site may take over the guard of one of its paths, which it names in {@code protected-paths}. The
     * protection of the whole site is not enough, because the path may have been meant for fewer users.
     */
    boolean takesOver(String path) {
        return ownFilters(policy, candidate).stream().anyMatch(filter -> restrictsJust(path, filter))
                && guard.stream()
                        .allMatch(recorded -> isKept(recorded) || isWithdrawn(recorded) || hasNewFilters(recorded));
    }

    private static boolean restrictsJust(String path, FilterSpec filter) {
        return filter instanceof ConditionalSpec conditional
                && restrictEveryRequest(List.of(conditional.filter()))
                && conditional.unless().isEmpty()
                && conditional.when().readsOnlyPathPrefixes()
                && conditional.when().paths().stream()
                        .anyMatch(named -> named.equals(path) || named.equals(path + "/"));
    }

    private boolean hasNewFilters(Protection recorded) {
        return candidate.protections().stream()
                .anyMatch(offered -> offered.timeMillis() > recorded.timeMillis() && isNew(offered, recorded));
    }

    /**
     * Filters that the guard already lists replace nothing. Otherwise a re-created container could lose the password of
     * its override, only because it has always had an allow list. Nor do those of the recorded source itself, if they may
     * be left over from before the protection.
     */
    private boolean isNew(Protection offered, Protection recorded) {
        boolean mayBeLeftOver = offered.source().equals(recorded.source())
                && (recorded.layer() == Layer.OVERRIDE || recorded.includes(offered) || inheritsOlderFilters(recorded));
        return !mayBeLeftOver && guard.stream().noneMatch(known -> known.hash().equals(offered.hash()));
    }

    /** Returns whether a definition restricts every request, not counting the filters for all applications. */
    static boolean isRestrictedBeyondDefaults(RegistryPolicy policy, Candidate candidate) {
        return restrictEveryRequest(ownFilters(policy, candidate));
    }

    private static List<FilterSpec> ownFilters(RegistryPolicy policy, Candidate candidate) {
        List<FilterSpec> defaults = policy.claims().defaults().settings().filters();
        return candidate.settings().filters().stream()
                .filter(filter -> !defaults.contains(filter))
                .toList();
    }

    /** A deny list or a rule for one path counts as protection, but must not take the place of a password. */
    static boolean restrictEveryRequest(List<FilterSpec> filters) {
        return filters.stream().anyMatch(filter -> filter instanceof AccessSpec access && access.refusesByDefault());
    }
}
