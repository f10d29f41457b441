package io.scrimplb.app.platform.process.state;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The format version of a state directory, which is the number in its file {@code format}. A backend has the file {@code
 * backend-format}, because it may share the directory with a load balancer and be upgraded at another time.
 *
 * <p>Releases recognize each other's state by these files, so their names and their syntax must never change.
 */
public record StateFormat(Path state, Role role) {
    /** The version that this release reads and writes. */
    public static final int CURRENT = 7;

    /** The subdirectory with a backup from before each upgrade. */
    public static final String COPIES = "before-upgrade";

    private static final Pattern TEXT =
            Pattern.compile("([1-9][0-9]{0,8})(?:\\s+unfinished: from ([1-9][0-9]{0,8}), reached ([1-9][0-9]{0,8}))?");

    /**
     * The content of the file. The three numbers differ only while an upgrade is unfinished.
     *
     * @param number the highest version that any file may have
     * @param from the version before the upgrade
     * @param reached the version of the last migration that has ended
     */
    public record Mark(int number, int from, int reached) {
        public static Mark of(int number) {
            return new Mark(number, number, number);
        }

        /** Returns empty if the text is not that of a mark. */
        static Optional<Mark> parse(String text) {
            Matcher parts = TEXT.matcher(text.strip());
            if (!parts.matches()) {
                return Optional.empty();
            }
            int number = Integer.parseInt(parts.group(1));
            if (parts.group(2) == null) {
                return Optional.of(of(number));
            }
            return Optional.of(new Mark(number, Integer.parseInt(parts.group(2)), Integer.parseInt(parts.group(3))))
                    .filter(mark -> mark.from <= mark.reached && mark.reached <= mark.number);
        }

        public boolean isFinished() {
            return from == number;
        }

        private String text() {
            return number + "\n" + (isFinished() ? "" : "unfinished: from " + from + ", reached " + reached + "\n");
        }
    }

    /** Returns the name of the file with a role's version. */
    public static String fileName(Role role) {
        return role == Role.BACKEND ? "backend-format" : "format";
    }

    private Path file() {
        return state.resolve(fileName(role));
    }

    /** Returns the backup that was made of this version before an upgrade. */
    public Path copy(int number) {
        return state.resolve(COPIES).resolve(fileName(role) + "-" + number + ".zip");
    }

    /** Reads the version. A directory without one has version 1. */
    public Mark read() throws IOException {
        if (!Files.exists(file())) {
            return Mark.of(1);
        }
        return new StateDirectory(state)
                .read(fileName(role))
                .flatMap(Mark::parse)
                .orElseThrow(() -> new IOException("it does not contain a number"));
    }

    /** Returns whether the directory is known to have a later format than {@link #CURRENT}. */
    public boolean isLater() {
        try {
            return read().number() > CURRENT;
        } catch (IOException e) {
            return false;
        }
    }

    /** Replaces the version. It is on disk when this returns. */
    public void write(Mark mark) throws IOException {
        if (!Files.isDirectory(state)) {
            new StateDirectory(state).hold();
        }
        StateDirectory.replace(
                file(), new ByteArrayInputStream(mark.text().getBytes(StandardCharsets.UTF_8)), Optional.empty());
    }

    /**
     * Reads the version, and changes nothing.
     *
     * @param latest the highest version that the caller knows
     * @throws StartException if the version is higher, or cannot be read
     */
    public Mark requireAtMost(int latest) throws StartException {
        Mark mark;
        try {
            mark = read();
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    file() + " cannot be read: " + IoErrorText.text(e) + ". It holds the format version of the state,"
                            + " which is " + latest + " if this release was the last to run here. Repair the file, or"
                            + " restore a backup");
        }
        if (mark.number() > latest) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    "the state in " + state + " has format " + mark.number() + ", which a newer release of Scrimp LB"
                            + " has written; this release reads formats up to " + latest + ", and has changed nothing."
                            + " Run the newer release again, or " + wayBack(latest));
        }
        return mark;
    }

    private String wayBack(int latest) {
        return IntStream.iterate(latest, number -> number > 0, number -> number - 1)
                .mapToObj(this::copy)
                .filter(Files::exists)
                .findFirst()
                .map(copy ->
                        "stop it and go back to the state from before the upgrade, without the changes made since: "
                                + Installation.CURRENT.commandWhileStopped("restore "
                                        + QuotedText.forShell(
                                                copy.toAbsolutePath().toString())))
                .orElse("restore a backup from before the upgrade with 'scrimp restore'");
    }
}
