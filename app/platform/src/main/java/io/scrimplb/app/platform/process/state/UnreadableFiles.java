package io.scrimplb.app.platform.process.state;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of one directory that cannot be read in full. Such a file stays as it is until it has to be written, and is
 * then kept as {@code NAME.unreadable}. Both are problems for as long as they exist. Thread-safe as long as no two
 * threads write the same file.
 */
public final class UnreadableFiles {
    private static final String ENDING = ".unreadable";
    private static final Logger log = LoggerFactory.getLogger(UnreadableFiles.class);

    private final StateDirectory directory;
    private final Map<Path, Problem> problems = new ConcurrentSkipListMap<>();
    private volatile boolean searched;

    public UnreadableFiles(StateDirectory directory) {
        this.directory = directory;
    }

    /** Reports the files that earlier runs have kept. Only the first call reads the directory. Blocks. */
    public void findKept() {
        if (searched) {
            return;
        }
        searched = true;
        try {
            directory.names("").stream()
                    .filter(name -> name.matches(".+\\" + ENDING + "(-[0-9]+)?"))
                    .forEach(this::reportKept);
        } catch (IOException e) {
            log.debug("cannot list {}: {}", directory.path(), IoErrorText.text(e));
        }
    }

    /** @param error what is wrong. It must not quote the file, which may hold keys */
    public void report(String name, String error) {
        Problem problem = PlatformProblem.STATE_UNREADABLE.of(arg("file", path(name)), arg("error", error));
        log.error("{}", problem.details());
        problems.put(path(name), problem);
    }

    boolean isReported(String name) {
        return problems.containsKey(path(name));
    }

    /** Keeps a file under another name if it has been reported. Call this before the file is written. Blocks. */
    public void keep(String name) throws IOException {
        Path file = path(name);
        if (problems.containsKey(file) && Files.exists(file)) {
            String kept = name + ENDING;
            for (int number = 2; Files.exists(path(kept)); number++) {
                kept = name + ENDING + "-" + number;
            }
            copy(file, kept);
            log.warn("the file that could not be read is kept as {}", path(kept));
            reportKept(kept);
        }
        problems.remove(file);
    }

    /** Renames the file only if it cannot be opened, because its readable records must survive a crash before the write. */
    private void copy(Path file, String name) throws IOException {
        if (Files.isRegularFile(file) && Files.isReadable(file)) {
            try (InputStream content = Files.newInputStream(file)) {
                directory.write(name, content);
            }
        } else {
            directory.hold();
            Files.move(file, path(name));
        }
    }

    private void reportKept(String name) {
        problems.put(path(name), PlatformProblem.STATE_SET_ASIDE.of(arg("file", path(name))));
    }

    /** Accesses the disk only while a file is reported, to notice that the operator has deleted it. */
    public List<Problem> problems() {
        problems.keySet().removeIf(Files::notExists);
        return List.copyOf(problems.values());
    }

    private Path path(String name) {
        return directory.path().resolve(name);
    }
}
