package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.VersionRange;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * A running version of an application.
 *
 * @param endpoints the number of endpoints, or 0 if this load balancer cannot reach any
 * @param compatibleWith additional versions that may serve alongside this version
 * @param settings the rollout settings
 */
public record OfferedVersion(
        ApplicationVersion version, int endpoints, List<VersionRange> compatibleWith, RolloutSettings settings) {
    /**
     * Sorts rollout settings from most to least cautious. When a version's endpoints disagree, the most cautious
     * settings win.
     */
    private static final Comparator<RolloutSettings> CAUTIOUS = Comparator.comparing(
                    (RolloutSettings candidate) -> !candidate.gate())
            .thenComparing(candidate -> !candidate.hasCanary())
            .thenComparing(RolloutSettings::toString);

    public OfferedVersion {
        compatibleWith = List.copyOf(compatibleWith);
    }

    /**
     * Merges the entries that describe the same version, and returns one entry per version in ascending order. A merged
     * entry keeps only the {@code compatibleWith} ranges that its sources have in common.
     */
    static List<OfferedVersion> joined(List<OfferedVersion> all) {
        SortedMap<ApplicationVersion, OfferedVersion> joined = new TreeMap<>();
        all.forEach(offer -> joined.merge(offer.version, offer, OfferedVersion::join));
        return List.copyOf(joined.values());
    }

    /**
     * Describes a version that is reachable only from another load balancer.
     *
     * @param beside the versions served alongside {@code version}, which are assumed to be compatible with it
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

    /**
     * Combines two entries for the same version by adding up their endpoints.
     */
    private OfferedVersion join(OfferedVersion other) {
        return new OfferedVersion(
                version,
                endpoints + other.endpoints,
                compatibleWith.stream().filter(other.compatibleWith::contains).toList(),
                settings.equals(other.settings)
                        ? settings
                        : BinaryOperator.minBy(CAUTIOUS).apply(settings, other.settings));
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
