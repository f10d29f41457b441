package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.application.ApplicationDirectory.FileReading;
import io.scrimplb.app.platform.config.application.ApplicationDirectory.Listing;
import io.scrimplb.app.platform.config.application.ApplicationDirectory.Reading;
import io.scrimplb.app.platform.config.file.FileStamp;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Scans an application directory repeatedly, reading only changed files. Not thread-safe.
 *
 * <p>Deleting a file removes its applications. In contrast, applications stay online if their file becomes invalid.
 * They also stay online if the whole directory disappears, for example after an unmount.
 *
 * <p>An invalid file may just be half written, so errors are reported only after the {@link #SETTLE} delay.
 */
final class DirectoryScan {
    /**
     * How long an invalid file must stay unchanged before its errors are reported. Until then, the file may just be
     * half written.
     */
    static final Duration SETTLE = Duration.ofMillis(500);
    /**
     * Files modified in the last two seconds are always reread. Some file systems round timestamps to two seconds,
     * which can hide a second write.
     */
    static final Duration TIME_PRECISION = Duration.ofSeconds(2);

    /**
     * How long to wait before reporting that the directory has disappeared or been replaced by an empty one. The delay
     * avoids a false alarm during a rename or remount.
     */
    static final Duration MISSING_GRACE = Duration.ofSeconds(5);

    /**
     * When an edit breaks a file, we keep its last valid text in memory. This limits the total length of those texts.
     */
    static final int MAX_OUTDATED_CHARS = ApplicationDirectory.MAX_BYTES;

    /**
     * To save memory, we do not cache the listing of a very large directory. The limit applies to the size that {@code
     * ls -ld} shows.
     */
    private static final int MAX_CACHED_DIRECTORY_BYTES = 64 * 1024;

    private final ApplicationDirectory directory;
    private final Clock clock;
    private final FileTimes times;
    private Map<String, KnownFile> known = new TreeMap<>();
    private Map<String, LastValidFiles.Content> beforeRestart;
    private @Nullable Cached cached;
    private @Nullable Map<String, LastValidFiles.Content> validTexts;
    private boolean unsettled;
    private boolean first = true;
    private String identity = "";
    private Optional<Instant> missingSince = Optional.empty();

    /**
     * Creates a scanner.
     *
     * @param beforeRestart the last valid text of each file, keyed by path, as saved by the previous process
     */
    DirectoryScan(
            ApplicationDirectory directory,
            Clock clock,
            Map<String, LastValidFiles.Content> beforeRestart,
            FileTimes times) {
        this.times = times;
        this.beforeRestart = beforeRestart;
        this.directory = directory;
        this.clock = clock;
    }

    /** The result of a scan that found no problems. It is reused until a file is added, removed or modified. */
    private record Cached(Reading reading, List<String> names, List<FileStamp> stamps) {}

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
            List<FileStamp> stamps, FileReading latest, FileReading inForce, Optional<Instant> invalidSince) {
        /**
         * Returns whether reading the file would give {@code latest} again. An invalid file is always reread, because
         * the operator may have fixed the error by changing a different, referenced file.
         */
        boolean isUpToDate(List<FileStamp> present, Instant now) {
            return latest.problems().isEmpty()
                    && stamps.equals(present)
                    && present.stream()
                            .allMatch(stamp -> Duration.between(stamp.modified().toInstant(), now)
                                            .abs()
                                            .compareTo(TIME_PRECISION)
                                    >= 0);
        }
    }

    /**
     * Scans the directory. The first scan reports invalid files immediately. Later scans report an invalid file only
     * after it has stopped changing, because someone may still be writing it.
     */
    Reading scan() {
        if (cached != null && areCurrent(cached.stamps()) && cached.names().equals(names())) {
            return cached.reading();
        }
        cached = null;
        validTexts = null;
        Instant now = clock.instant();
        List<FileStamp> stamps = new ArrayList<>(List.of(FileStamp.of(directory.path())));
        List<String> names = stamps.get(0).size() <= MAX_CACHED_DIRECTORY_BYTES ? names() : null;
        Reading reading = scanFiles(now);
        known.values().forEach(file -> stamps.addAll(file.stamps()));
        boolean old =
                stamps.stream().allMatch(stamp -> stamp.modified().toInstant().isBefore(now.minus(TIME_PRECISION)));
        if (names != null
                && old
                && !unsettled
                && missingSince.isEmpty()
                && reading.problems().isEmpty()) {
            cached = new Cached(reading, names, stamps);
        }
        return reading;
    }

    /**
     * Lists the directory's file names, or returns null on failure. We detect new files by comparing these lists,
     * because the directory's timestamp is unreliable on some network file systems.
     */
    private @Nullable List<String> names() {
        String[] names = directory.path().toFile().list();
        return names == null ? null : Arrays.asList(names);
    }

    private static boolean areCurrent(List<FileStamp> stamps) {
        return stamps.stream().allMatch(FileStamp::isCurrent);
    }

    private Reading scanFiles(Instant now) {
        Listing listing = directory.list();
        unsettled = false;
        if (isMissing(listing)) {
            Instant since = missingSince.filter(start -> !start.isAfter(now)).orElse(now);
            missingSince = Optional.of(since);
            boolean brief = Duration.between(since, now).compareTo(MISSING_GRACE) < 0;
            return combined(brief ? List.of() : List.of(missing(listing)), listing);
        }
        missingSince = Optional.empty();
        // If the directory cannot be listed, keep all known files.
        Map<String, KnownFile> next = listing.complete() ? new TreeMap<>() : new TreeMap<>(known);
        AllowedDirs allowed = directory.allowedDirs();
        listing.files()
                .forEach((name, file) ->
                        next.put(name, scanFile(file, Optional.ofNullable(known.get(name)), allowed, now)));
        known = next;
        forgetTextsBeyondLimit();
        first = false;
        beforeRestart = Map.of();
        // Remember the directory's inode, so that a later scan can tell deleted files from an unmounted file system.
        identity = listing.complete() ? listing.identity() : identity;
        return combined(
                listing.complete() || !hasApplications() ? listing.problems() : withHint(listing.problems()), listing);
    }

    /**
     * Limits the memory used to keep the last valid version of each broken file. If a file's copy is discarded, its
     * applications keep running but will not survive a restart.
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

    private Reading combined(List<Problem> listingProblems, Listing listing) {
        List<FileReading> inForce = new ArrayList<>();
        known.values().forEach(entry -> inForce.add(entry.inForce()));
        return ApplicationDirectory.combine(inForce, listingProblems, listing.warnings());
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
                        ? "is missing; its applications are kept until the directory reappears or Scrimp LB restarts"
                        : "was replaced by an empty directory, possibly by an unmount; the applications are"
                                + " kept until the directory contains a file or Scrimp LB restarts");
    }

    private List<Problem> withHint(List<Problem> problems) {
        List<Problem> all = new ArrayList<>(problems);
        all.add(problem("its applications are kept until the directory can be read again"));
        return all;
    }

    private Problem problem(String message) {
        return SettingProblem.VALUE_INVALID.at(
                new ValueOrigin.InFile(directory.path().toString(), 0, 0), "", message);
    }

    /** Returns the last valid text of each file that defines applications, keyed by path. */
    Map<String, LastValidFiles.Content> validTexts() {
        if (validTexts != null) {
            return validTexts;
        }
        Map<String, LastValidFiles.Content> texts = new TreeMap<>();
        known.values().stream()
                .map(KnownFile::inForce)
                .filter(reading ->
                        !reading.applications().isEmpty() && !reading.text().isEmpty())
                .forEach(reading -> texts.put(
                        reading.file().toString(),
                        new LastValidFiles.Content(
                                reading.text(),
                                reading.applications()
                                        .get(0)
                                        .application()
                                        .origin()
                                        .timeMillis())));
        validTexts = texts;
        return texts;
    }

    /** Returns whether a file appears to be partly written, in which case the next scan should follow soon. */
    boolean isUnsettled() {
        return unsettled;
    }

    /** Like {@link ApplicationDirectory#find}, but skips the unchanged files that define only other applications. */
    Optional<ApplicationFile> find(String name) {
        Instant now = clock.instant();
        return directory.find(name, file -> {
            KnownFile before = known.get(String.valueOf(file.getFileName()));
            return before == null
                    || before.latest().defines(name)
                    || !before.isUpToDate(stamps(file, before.latest().named()), now);
        });
    }

    private KnownFile scanFile(Path file, Optional<KnownFile> before, AllowedDirs allowed, Instant now) {
        List<Path> named = before.map(known -> known.latest().named()).orElse(List.of());
        List<FileStamp> stamps = stamps(file, named);
        if (before.isPresent() && before.get().isUpToDate(stamps, now)) {
            return before.get();
        }
        boolean same = before.isPresent() && before.get().stamps().equals(stamps);
        FileReading latest = directory.read(file, times, allowed);
        if (!latest.named().equals(named)) {
            stamps = stamps(file, latest.named());
        }
        if (latest.problems().isEmpty()) {
            return new KnownFile(stamps, latest, latest, Optional.empty());
        }
        if (before.isEmpty()) {
            FileReading earlier = Optional.ofNullable(beforeRestart.get(file.toString()))
                    .map(saved -> directory.read(file, saved.text(), saved.modifiedMillis()))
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
     * Decides which content to use for a file with errors. The file may be half written, so the old content stays in
     * effect for {@link #SETTLE}. After that, we switch only if the new content defines at least one working
     * application, or has emptied an access list, whose last entry must not stay admitted.
     */
    private KnownFile settle(
            List<FileStamp> stamps, FileReading latest, FileReading inForce, Instant since, Instant now) {
        if (!first && Duration.between(since, now).abs().compareTo(SETTLE) < 0) {
            unsettled = true;
            return new KnownFile(stamps, latest, inForce, Optional.of(since));
        }
        if (!latest.applications().isEmpty() || latest.problems().stream().anyMatch(EverydayAccess::isEmptiedList)) {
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

    private static List<FileStamp> stamps(Path file, List<Path> named) {
        return Stream.concat(Stream.of(file), named.stream()).map(FileStamp::of).toList();
    }
}
