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
 * <p>A version whose access filters differ from those that now protect the application is <i>left out</i>: it gets no
 * requests until an operator approves it, for example by promoting it.
 *
 * @param endpoints the number of endpoints, or 0 if only other load balancers can reach the version
 * @param compatibleWith additional versions that may receive requests at the same time as this version
 * @param settings the rollout settings
 * @param leftOutAfter the value of {@link RolloutState#decidedAt} when the version was left out, or empty if it needs
 *     no approval. Only a later decision counts as approval
 */
public record OfferedVersion(
        ApplicationVersion version,
        int endpoints,
        List<VersionRange> compatibleWith,
        RolloutSettings settings,
        OptionalLong leftOutAfter) {
    /**
     * Sorts rollout settings from most to least cautious. If the endpoints of a version disagree, every load balancer
     * uses the most cautious settings. Keeping incompatible versions apart ({@code gate}) counts most, followed by
     * having a canary.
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
     * Combines the elements of {@code all} that describe the same version, and sorts the result by ascending version. A
     * {@code compatibleWith} range is kept only if all combined elements declare it.
     */
    static List<OfferedVersion> joined(List<OfferedVersion> all) {
        SortedMap<ApplicationVersion, OfferedVersion> joined = new TreeMap<>();
        all.forEach(one -> joined.merge(one.version, one, OfferedVersion::join));
        return List.copyOf(joined.values());
    }

    /**
     * Creates a version that only another load balancer can reach.
     *
     * @param beside the versions that serve alongside {@code version} on that load balancer; they are recorded as
     *     compatible with it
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
     * Combines two groups of endpoints that run the same version. If one group is excluded for having the wrong filters
     * and the other is not, only the usable group is returned.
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
     * Returns whether two versions may serve together. Either version may declare the compatibility, because an old
     * version cannot know about newer versions.
     */
    boolean isCompatibleWith(OfferedVersion other) {
        return version.isSameReleaseLine(other.version) || accepts(other) || other.accepts(this);
    }

    private boolean accepts(OfferedVersion other) {
        return !settings.gate() || compatibleWith.stream().anyMatch(range -> range.contains(other.version));
    }
}
