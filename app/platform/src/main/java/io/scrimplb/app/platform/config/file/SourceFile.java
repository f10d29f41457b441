package io.scrimplb.app.platform.config.file;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Utf8Text;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** Reads a file as UTF-8 text, with a limit on its size. Reports errors as problems. */
public final class SourceFile {
    /** Maximum file size. This is ample, since a hundred applications take about 30 KiB. */
    public static final int MAX_BYTES = 1024 * 1024;

    private SourceFile() {}

    /** Opens a file. */
    @FunctionalInterface
    public interface Opener {
        InputStream open(Path file) throws IOException;
    }

    /**
     * Returns the file's text without any byte order mark. If the file cannot be read, reports a problem and returns
     * empty.
     */
    public static Optional<String> read(Path file, ValueOrigin origin, String path, ProblemList problems) {
        return read(file, Files::newInputStream, origin, path, problems);
    }

    /**
     * Opens a file with {@code opener} and returns its text without any byte order mark. If the file cannot be read,
     * reports a problem and returns empty.
     */
    public static Optional<String> read(
            Path file, Opener opener, ValueOrigin origin, String path, ProblemList problems) {
        try (InputStream in = opener.open(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                problems.add(origin, path, tooLarge(MAX_BYTES));
                return Optional.empty();
            }
            return Optional.of(Utf8Text.decode(bytes));
        } catch (Utf8Text.NotUtf8Exception | ContainedFile.RefusedException refused) {
            problems.add(origin, path, String.valueOf(refused.getMessage()));
        } catch (IOException failed) {
            problems.add(origin, path, reason(file, failed));
        }
        return Optional.empty();
    }

    public static String tooLarge(int maxBytes) {
        return "is larger than " + maxBytes / 1024 + " KiB; check that it is the right file";
    }

    /**
     * Returns a message that explains why a file could not be read and how to fix it. The message omits the file name.
     */
    public static String reason(Path file, IOException failed) {
        if (failed instanceof NoSuchFileException) {
            return "no such file; check the path (relative paths start at the working directory)";
        }
        if (failed instanceof AccessDeniedException) {
            return "is not readable by this user; check its owner and permissions";
        }
        if (Files.isDirectory(file)) {
            return "is a directory, not a file";
        }
        return "cannot be read: " + QuotedText.line(IoErrorText.text(failed));
    }
}
