package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.VersionRange;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * A running version of an application.
 *
 * <p>A version that changes the application's access filters needs an operator's approval. Until approved, the version
 * is "left out" and gets no requests.
 *
 * @param endpoints the number of endpoints, or 0 if this load balancer cannot reach any
 * @param compatibleWith additional versions that may serve alongside this version
 * @param settings the rollout settings
 * @param leftOutAfter empty if the version needs no approval. Otherwise, the version may serve only if it is approved
 *     after this time; see {@link RolloutState#decidedAt}
 */
public record OfferedVersion(
        ApplicationVersion version,
        int endpoints,
        List<VersionRange> compatibleWith,
        RolloutSettings settings,
        OptionalLong leftOutAfter) {
    /**
     * Sorts the most cautious rollout settings first, because those apply when a version's endpoints disagree. Settings
     * that hold back incompatible versions ({@code gate}) come first. Ties go to settings that use a canary.
     */
    private static final Comparator<RolloutSettings> CAUTIOUS = Comparator.comparing(
                    (RolloutSettings one) -> !one.gate())
            .thenComparing(one -> !one.hasCanary())
            .thenComparing(RolloutSettings::toString);

    public OfferedVersion {
        compatibleWith = List.copyOf(compatibleWith);
    }

    /** Creates a version that may serve without an operator's approval. */
    public OfferedVersion(
            ApplicationVersion version, int endpoints, List<VersionRange> compatibleWith, RolloutSettings settings) {
        this(version, endpoints, compatibleWith, settings, OptionalLong.empty());
    }

    /**
     * Merges the entries that describe the same version, and returns one entry per version in ascending order. A merged
     * entry keeps only the {@code compatibleWith} ranges that its sources have in common.
     */
    static List<OfferedVersion> joined(List<OfferedVersion> all) {
        SortedMap<ApplicationVersion, OfferedVersion> joined = new TreeMap<>();
        all.forEach(one -> joined.merge(one.version, one, OfferedVersion::join));
        return List.copyOf(joined.values());
    }

    /**
     * Describes a version whose endpoints another load balancer can reach but this one cannot.
     *
     * @param beside the versions that the other load balancer is serving. Since it serves them together, they are
     *     assumed to be compatible with {@code version}
     */
    static OfferedVersion elsewhere(ApplicationVersion version, List<ApplicationVersion> beside) {
        List<VersionRange> ranges = beside.stream()
                .filter(other -> !other.equals(version))
                .map(other -> new VersionRange(other.text()))
                .toList();
        return new OfferedVersion(version, 0, ranges, RolloutSettings.DEFAULT);
    }

    boolean isElsewhere() {
        return endpoints == 0;
    }

    boolean isLeftOut(RolloutState state) {
        return leftOutAfter.isPresent() && !state.isAskedFor(version, leftOutAfter.getAsLong());
    }

    /**
     * Merges two groups of endpoints that run the same version. If one group needs an operator's approval to serve and
     * the other does not, returns just the group that needs no approval.
     */
    private OfferedVersion join(OfferedVersion other) {
        if (leftOutAfter.isPresent() != other.leftOutAfter.isPresent()) {
            return leftOutAfter.isPresent() ? other : this;
        }
        return new OfferedVersion(
                version,
                endpoints + other.endpoints,
                compatibleWith.stream().filter(other.compatibleWith::contains).toList(),
                settings.equals(other.settings)
                        ? settings
                        : BinaryOperator.minBy(CAUTIOUS).apply(settings, other.settings),
                leftOutAfter);
    }

    /**
     * Returns whether two versions may receive requests at the same time. It is enough for one of them to declare the
     * other compatible, since the older version cannot know about the newer one.
     */
    boolean isCompatibleWith(OfferedVersion other) {
        return version.isSameReleaseLine(other.version) || accepts(other) || other.accepts(this);
    }

    private boolean accepts(OfferedVersion other) {
        return !settings.gate() || compatibleWith.stream().anyMatch(range -> range.contains(other.version));
    }
}
