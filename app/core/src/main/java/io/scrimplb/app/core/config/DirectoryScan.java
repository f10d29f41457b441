package io.scrimplb.app.core.config;

import io.scrimplb.app.core.config.ApplicationDirectory.FileReading;
import io.scrimplb.app.core.config.ApplicationDirectory.Listing;
import io.scrimplb.app.core.config.ApplicationDirectory.Reading;
import io.scrimplb.app.model.schema.ConfigProblem;
import io.scrimplb.app.model.schema.ValueOrigin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Scans an application directory repeatedly and reads only files that have changed.
 *
 * <p>A mistake must not take an application offline. If a file becomes invalid, its last valid applications stay. Its
 * errors are reported only after it has not changed for {@link #SETTLE}, because it may be half written. If the
 * directory is missing, or an empty one has taken its place, as after an unmount, the last applications stay too. They
 * are removed only when their files are deleted. Not thread-safe.
 */
final class DirectoryScan {
    /** An invalid file that has not changed for this long is not being written any more. */
    static final Duration SETTLE = Duration.ofMillis(500);
    /**
     * Precision of file times. A file that changed more recently may change again without a new time, so it is read
     * again.
     */
    static final Duration TIME_PRECISION = Duration.ofSeconds(2);

    /**
     * How long a directory may be missing or replaced by an empty one before this is reported. It is missing for a
     * moment while it is renamed or remounted.
     */
    static final Duration MISSING_GRACE = Duration.ofSeconds(5);

    /** Limit for the last valid texts of all broken files. The directory's own limit counts only what is in the files now. */
    static final int MAX_OUTDATED_CHARS = ApplicationDirectory.MAX_BYTES;

    private final ApplicationDirectory directory;
    private final Clock clock;
    private Map<String, KnownFile> known = new TreeMap<>();
    private Map<String, String> beforeRestart;
    private boolean unsettled;
    private boolean first = true;
    private String identity = "";
    private Optional<Instant> missingSince = Optional.empty();

    /** @param beforeRestart the {@link #validTexts} of the process before this one */
    DirectoryScan(ApplicationDirectory directory, Clock clock, Map<String, String> beforeRestart) {
        this.beforeRestart = beforeRestart;
        this.directory = directory;
        this.clock = clock;
    }

    /** Shows whether a file has changed, without reading it. */
    private record Stamp(long size, Instant modified, String fileKey) {}

    /**
     * A known file.
     *
     * @param stamps of the file and the files that it names
     * @param latest its content as last read
     * @param inForce the content that applies
     * @param invalidSince when the current invalid content was first seen; empty if it is valid or settled
     */
    private record KnownFile(
            List<Stamp> stamps, FileReading latest, FileReading inForce, Optional<Instant> invalidSince) {}

    /** Scans the directory. The first scan reports errors at once, because no file is known to be changing. */
    Reading scan() {
        Instant now = clock.instant();
        Listing listing = directory.list();
        unsettled = false;
        if (isMissing(listing)) {
            Instant since = missingSince.filter(start -> !start.isAfter(now)).orElse(now);
            missingSince = Optional.of(since);
            boolean brief = Duration.between(since, now).compareTo(MISSING_GRACE) < 0;
            return combined(brief ? List.of() : List.of(missing(listing)));
        }
        missingSince = Optional.empty();
        // If the directory cannot be listed, all files stay.
        Map<String, KnownFile> next = listing.complete() ? new TreeMap<>() : new TreeMap<>(known);
        listing.files()
                .forEach((name, file) -> next.put(name, scanFile(file, Optional.ofNullable(known.get(name)), now)));
        known = next;
        forgetTextsBeyondLimit();
        first = false;
        beforeRestart = Map.of();
        // Kept if the directory cannot be listed: it may be a network share that leaves an empty directory behind.
        identity = listing.complete() ? listing.identity() : identity;
        return combined(listing.complete() || !hasApplications() ? listing.problems() : withHint(listing.problems()));
    }

    /** Their applications stay, but not over a restart. */
    private void forgetTextsBeyondLimit() {
        long chars = 0;
        for (Map.Entry<String, KnownFile> entry : known.entrySet()) {
            KnownFile file = entry.getValue();
            if (!file.latest().problems().isEmpty()) {
                chars += file.inForce().text().length();
                if (chars > MAX_OUTDATED_CHARS) {
                    entry.setValue(new KnownFile(
                            file.stamps(), file.latest(), file.inForce().withoutText(), file.invalidSince()));
                }
            }
        }
    }

    private Reading combined(List<ConfigProblem> listingProblems) {
        List<FileReading> inForce = new ArrayList<>();
        known.values().forEach(entry -> inForce.add(entry.inForce()));
        return ApplicationDirectory.combine(inForce, listingProblems);
    }

    /** Whether the directory is missing, or an empty one has taken its place. */
    private boolean isMissing(Listing listing) {
        return listing.complete()
                && listing.files().isEmpty()
                && !listing.identity().equals(identity)
                && hasApplications();
    }

    private boolean hasApplications() {
        return known.values().stream()
                .anyMatch(entry -> !entry.inForce().applications().isEmpty());
    }

    private ConfigProblem missing(Listing listing) {
        return problem(
                listing.identity().isEmpty()
                        ? "is missing; its applications are kept until it reappears or Scrimp LB restarts"
                        : "was replaced by an empty directory, possibly by an unmount; the applications are"
                                + " kept until it contains a file or Scrimp LB restarts");
    }

    private List<ConfigProblem> withHint(List<ConfigProblem> problems) {
        List<ConfigProblem> all = new ArrayList<>(problems);
        all.add(problem("its applications are kept until it can be read again"));
        return all;
    }

    private ConfigProblem problem(String message) {
        return new ConfigProblem(new ValueOrigin.InFile(directory.path().toString(), 0, 0), "", message);
    }

    /** The last valid text of each file that has applications, by its path. */
    Map<String, String> validTexts() {
        Map<String, String> texts = new TreeMap<>();
        known.values().stream()
                .map(KnownFile::inForce)
                .filter(reading ->
                        !reading.applications().isEmpty() && !reading.text().isEmpty())
                .forEach(reading -> texts.put(reading.file().toString(), reading.text()));
        return texts;
    }

    /** Whether a file seems to be half written, so that the next scan should follow soon. */
    boolean isUnsettled() {
        return unsettled;
    }

    private KnownFile scanFile(Path file, Optional<KnownFile> before, Instant now) {
        List<Path> named = before.map(known -> known.latest().named()).orElse(List.of());
        List<Stamp> stamps = stamps(file, named);
        boolean same = before.isPresent() && before.get().stamps().equals(stamps);
        boolean maybeChanged = stamps.stream()
                .anyMatch(stamp -> Duration.between(stamp.modified(), now).abs().compareTo(TIME_PRECISION) < 0);
        // An invalid file is always read again: the error may have been in a file that it names.
        boolean good = before.isPresent() && before.get().latest().problems().isEmpty();
        FileReading latest = same && good && !maybeChanged ? before.get().latest() : directory.read(file);
        if (!latest.named().equals(named)) {
            stamps = stamps(file, latest.named());
        }
        if (latest.problems().isEmpty()) {
            return new KnownFile(stamps, latest, latest, Optional.empty());
        }
        if (before.isEmpty()) {
            FileReading earlier = Optional.ofNullable(beforeRestart.get(file.toString()))
                    .map(text -> directory.read(file, text))
                    .orElse(FileReading.empty(file));
            return settle(stamps, latest, earlier, now, now);
        }
        KnownFile earlier = before.get();
        boolean changed = !same
                || !latest.problems().equals(earlier.latest().problems())
                || !latest.text().equals(earlier.latest().text());
        if (!changed && earlier.invalidSince().isEmpty()) {
            return earlier;
        }
        Instant since = changed ? now : earlier.invalidSince().orElse(now);
        return settle(stamps, latest, earlier.inForce(), since, now);
    }

    /** Reports an invalid file after it has not changed for {@link #SETTLE}. Its last valid content stays in force, unless it only lacks a page. */
    private KnownFile settle(List<Stamp> stamps, FileReading latest, FileReading inForce, Instant since, Instant now) {
        if (!first && Duration.between(since, now).compareTo(SETTLE) < 0) {
            unsettled = true;
            return new KnownFile(stamps, latest, inForce, Optional.of(since));
        }
        if (!latest.applications().isEmpty()) {
            return new KnownFile(stamps, latest, latest, Optional.empty());
        }
        FileReading kept = new FileReading(
                latest.file(),
                inForce.text(),
                List.of(),
                inForce.applications(),
                problems(latest, inForce),
                inForce.warnings(),
                latest.closed());
        return new KnownFile(stamps, latest, kept, Optional.empty());
    }

    private static List<ConfigProblem> problems(FileReading bad, FileReading inForce) {
        if (inForce.applications().isEmpty()) {
            return bad.problems();
        }
        List<ConfigProblem> problems = new ArrayList<>(bad.problems());
        problems.add(new ConfigProblem(
                new ValueOrigin.InFile(bad.file().toString(), 0, 0),
                "",
                "its last valid content stays in use until the errors are fixed"));
        return problems;
    }

    private static List<Stamp> stamps(Path file, List<Path> named) {
        return Stream.concat(Stream.of(file), named.stream())
                .map(DirectoryScan::stamp)
                .toList();
    }

    private static Stamp stamp(Path file) {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new Stamp(
                    attributes.size(), attributes.lastModifiedTime().toInstant(), String.valueOf(attributes.fileKey()));
        } catch (IOException unreadable) {
            // The error is reported when the file is read.
            return new Stamp(-1, Instant.EPOCH, "");
        }
    }
}
