package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What each source of an application defined when this load balancer last saw it. This tells a source that the operator
 * has changed to an old version from one that merely returns with it. The time of a definition cannot tell them apart:
 * a restart renews the time of a flag, and a restored file may keep its old time.
 *
 * <p>Each load balancer saves its own history and does not share it. Otherwise, a load balancer that has not received
 * an edit yet would take the outdated definition for a change back.
 *
 * @param gone the sources that are absent or removed, beginning with the one that went last
 */
record SourceHistory(List<SourceVersions> present, List<SourceVersions> gone) {
    static final SourceHistory EMPTY = new SourceHistory(List.of(), List.of());

    /** Maximum number of sources that are remembered after they have gone: one for each member of a large cluster. */
    private static final int MAX_GONE = 100;

    /** @param changedTo the versions that known sources define now, but did not define before */
    record Update(SourceHistory history, Set<ApplicationVersion> changedTo) {}

    /** Returns the history that a previous run has saved with {@link #all}. */
    static SourceHistory restored(List<SourceVersions> saved) {
        return new SourceHistory(List.of(), saved);
    }

    /** Compares the present sources with their earlier reports. */
    Update update(List<SourceVersions> sources) {
        if (sources.equals(present)) {
            return new Update(this, Set.of());
        }
        List<SourceVersions> unmatched = new ArrayList<>(all());
        Set<ApplicationVersion> changedTo = new HashSet<>();
        for (SourceVersions source : sources) {
            earlierReport(source, unmatched, sources).ifPresent(earlier -> {
                unmatched.remove(earlier);
                source.versions().stream()
                        .filter(version -> !earlier.versions().contains(version))
                        .forEach(version -> changedTo.add(ApplicationVersion.of(version)));
            });
        }
        return new Update(
                new SourceHistory(sources, unmatched.stream().limit(MAX_GONE).toList()), changedTo);
    }

    /** A restarted process continues the report of a process that has gone, but not of one that is still present. */
    private static Optional<SourceVersions> earlierReport(
            SourceVersions source, List<SourceVersions> reports, List<SourceVersions> sources) {
        return reports.stream()
                .filter(earlier -> earlier.source().equals(source.source()))
                .filter(earlier ->
                        source.isSameReporter(earlier) || sources.stream().noneMatch(earlier::isSameReporter))
                .max(source.resemblance());
    }

    SourceHistory withoutGone() {
        return new SourceHistory(present, List.of());
    }

    List<SourceVersions> all() {
        return Stream.concat(present.stream(), gone.stream()).toList();
    }
}
