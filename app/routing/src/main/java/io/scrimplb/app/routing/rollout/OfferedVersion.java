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
 * A version of an application that runs somewhere.
 *
 * @param endpoints number of its endpoints; 0 if only other load balancers reach it
 * @param compatibleWith further versions beside which it may serve
 * @param settings how it is rolled out
 * @param leftOutAfter present if it would change the protection of the application. It then serves only if a person asks for it later than
 *     this {@link RolloutState#decidedAt}
 */
public record OfferedVersion(
        ApplicationVersion version,
        int endpoints,
        List<VersionRange> compatibleWith,
        RolloutSettings settings,
        OptionalLong leftOutAfter) {
    /** Of different settings, every load balancer has to choose the same: a closed gate first, then a canary. */
    private static final Comparator<RolloutSettings> CAUTIOUS = Comparator.comparing(
                    (RolloutSettings one) -> !one.gate())
            .thenComparing(one -> !one.hasCanary())
            .thenComparing(RolloutSettings::toString);

    public OfferedVersion {
        compatibleWith = List.copyOf(compatibleWith);
    }

    /** A version that needs no decision to serve. */
    public OfferedVersion(
            ApplicationVersion version, int endpoints, List<VersionRange> compatibleWith, RolloutSettings settings) {
        this(version, endpoints, compatibleWith, settings, OptionalLong.empty());
    }

    /** Joins the entries with the same version, the lowest version first. A range counts only if all of them name it. */
    static List<OfferedVersion> joined(List<OfferedVersion> all) {
        SortedMap<ApplicationVersion, OfferedVersion> joined = new TreeMap<>();
        all.forEach(one -> joined.merge(one.version, one, OfferedVersion::join));
        return List.copyOf(joined.values());
    }

    /**
     * A version that only another load balancer reaches.
     *
     * @param beside the versions that serve there, and are therefore compatible with it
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

    /** Combines two offers of the same version. If only one of them is left out, it is ignored. */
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

    /** It is enough that one of the two says so, because an old version cannot know the new ones. */
    boolean isCompatibleWith(OfferedVersion other) {
        return version.isSameReleaseLine(other.version) || accepts(other) || other.accepts(this);
    }

    private boolean accepts(OfferedVersion other) {
        return !settings.gate() || compatibleWith.stream().anyMatch(range -> range.contains(other.version));
    }
}
