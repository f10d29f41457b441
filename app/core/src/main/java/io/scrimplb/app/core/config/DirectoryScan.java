package io.scrimplb.app.core.config;

import io.scrimplb.app.core.config.ApplicationDirectory.FileReading;
import io.scrimplb.app.core.config.ApplicationDirectory.Listing;
import io.scrimplb.app.core.config.ApplicationDirectory.Reading;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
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
 * Scans an application directory repeatedly and reads only files that have changed. Not thread-safe.
 *
 * <p>If a file becomes invalid, its last valid applications stay online. The file may just be half written, so its
 * errors are reported only after it has been unchanged for {@link #SETTLE}.
 *
 * <p>The applications also stay online if the whole directory disappears or is replaced by an empty one, as after an
 * unmount. Deleting an application's file does remove it.
 */
final class DirectoryScan {
    /** An invalid file that is unchanged for this long is assumed to be completely written. */
    static final Duration SETTLE = Duration.ofMillis(500);
    /**
     * The coarsest file timestamp resolution that we expect. Two writes this close together may get the same timestamp,
     * so a file that was modified this recently is always read again.
     */
    static final Duration TIME_PRECISION = Duration.ofSeconds(2);

    /**
     * How long to wait before reporting that the directory has disappeared or been replaced by an empty one. The delay
     * avoids a false alarm during a rename or remount.
     */
    static final Duration MISSING_GRACE = Duration.ofSeconds(5);

    /**
     * Maximum number of characters kept in memory for the last valid versions of files that are now invalid. These old
     * versions do not count towards the directory's size limit, so they need a limit of their own.
     */
    static final int MAX_OUTDATED_CHARS = ApplicationDirectory.MAX_BYTES;

    private final ApplicationDirectory directory;
    private final Clock clock;
    private Map<String, KnownFile> known = new TreeMap<>();
    private Map<String, String> beforeRestart;
    private boolean unsettled;
    private boolean first = true;
    private String identity = "";
    private Optional<Instant> missingSince = Optional.empty();

    /**
     * Creates a scanner.
     *
     * @param beforeRestart the {@link #validTexts} saved by the previous process
     */
    DirectoryScan(ApplicationDirectory directory, Clock clock, Map<String, String> beforeRestart) {
        this.beforeRestart = beforeRestart;
        this.directory = directory;
        this.clock = clock;
    }

    /** File metadata used to detect a change without reading the file. */
    private record Stamp(long size, Instant modified, String fileKey) {}

    /**
     * What the previous scan found out about a file.
     *
     * @param stamps the metadata of the file and of the files it refers to, for detecting changes
     * @param latest the most recently read content, which may be invalid
     * @param inForce the content being served, which is the last valid one
     * @param invalidSince when the invalid content was first seen; empty if the content is valid or its errors have
     *     already been reported
     */
    private record KnownFile(
            List<Stamp> stamps, FileReading latest, FileReading inForce, Optional<Instant> invalidSince) {}

    /**
     * Scans the directory. An invalid file is normally reported only after it has stopped changing, in case it is half
     * written. The first scan has nothing to compare with, so it reports errors immediately.
     */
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
        // If the directory cannot be listed, keep all known files.
        Map<String, KnownFile> next = listing.complete() ? new TreeMap<>() : new TreeMap<>(known);
        listing.files()
                .forEach((name, file) -> next.put(name, scanFile(file, Optional.ofNullable(known.get(name)), now)));
        known = next;
        forgetTextsBeyondLimit();
        first = false;
        beforeRestart = Map.of();
        // Record the directory's identity (its inode) only after a successful listing. A network share may first fail
        // and then be unmounted. The old identity lets us recognize the empty mount point as a different directory,
        // rather than conclude that all files were deleted.
        identity = listing.complete() ? listing.identity() : identity;
        return combined(listing.complete() || !hasApplications() ? listing.problems() : withHint(listing.problems()));
    }

    /**
     * Limits the memory used to remember the last valid text of files that are now invalid. If a file's text is
     * discarded, its applications keep running but cannot be restored after a restart.
     */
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

    private Reading combined(List<Problem> listingProblems) {
        List<FileReading> inForce = new ArrayList<>();
        known.values().forEach(entry -> inForce.add(entry.inForce()));
        return ApplicationDirectory.combine(inForce, listingProblems);
    }

    /** Returns whether the directory is missing or has been replaced by an empty directory. */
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

    private Problem missing(Listing listing) {
        return problem(
                listing.identity().isEmpty()
                        ? "is missing; its applications are kept until it reappears or Scrimp LB restarts"
                        : "was replaced by an empty directory, possibly by an unmount; the applications are"
                                + " kept until the directory contains a file or Scrimp LB restarts");
    }

    private List<Problem> withHint(List<Problem> problems) {
        List<Problem> all = new ArrayList<>(problems);
        all.add(problem("its applications are kept until it can be read again"));
        return all;
    }

    private Problem problem(String message) {
        return SettingProblem.VALUE_INVALID.at(
                new ValueOrigin.InFile(directory.path().toString(), 0, 0), "", message);
    }

    /** Returns the last valid text of each file that defines applications, keyed by path. */
    Map<String, String> validTexts() {
        Map<String, String> texts = new TreeMap<>();
        known.values().stream()
                .map(KnownFile::inForce)
                .filter(reading ->
                        !reading.applications().isEmpty() && !reading.text().isEmpty())
                .forEach(reading -> texts.put(reading.file().toString(), reading.text()));
        return texts;
    }

    /** Returns whether a file appears to be partly written, in which case the next scan should follow soon. */
    boolean isUnsettled() {
        return unsettled;
    }

    private KnownFile scanFile(Path file, Optional<KnownFile> before, Instant now) {
        List<Path> named = before.map(known -> known.latest().named()).orElse(List.of());
        List<Stamp> stamps = stamps(file, named);
        boolean same = before.isPresent() && before.get().stamps().equals(stamps);
        boolean maybeChanged = stamps.stream()
                .anyMatch(stamp -> Duration.between(stamp.modified(), now).abs().compareTo(TIME_PRECISION) < 0);
        // Reread an invalid file even if it is unchanged. The error may lie in a file that it refers to, and that file
        // may have been fixed.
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

    /**
     * Decides what to serve for a file that has problems. The file may be half written, so nothing changes until it has
     * been stable for {@link #SETTLE}. After that, the problems are reported and the last valid content stays in use. A
     * file that only lacks an error page is still usable, so its new content is served.
     */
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

    private static List<Problem> problems(FileReading bad, FileReading inForce) {
        if (inForce.applications().isEmpty()) {
            return bad.problems();
        }
        List<Problem> problems = new ArrayList<>(bad.problems());
        problems.add(SettingProblem.VALUE_INVALID.at(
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
