package io.scrimplb.app.access.lists;

import io.scrimplb.app.access.lists.ListVersion.Networks;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a {@link ListVersion} for the next process, as a list file with its last good contents. The first line is a
 * comment with the stamp, the origin and the owner. A file without that comment holds the contents of an own file.
 */
final class SavedList {
    private static final Pattern HEADER = Pattern.compile("# version (\\d{1,18}) (OWN|COPY|CLOSED_COPY) ?(.*)");

    private enum Origin {
        OWN,
        COPY,
        /** The file had a fault or was gone, so these contents admit nobody. */
        CLOSED_COPY
    }

    private record Header(long stampMillis, Origin origin, String owner) {}

    private final StateDirectory directory;
    private final String name;

    SavedList(StateDirectory directory, String name) {
        this.directory = directory;
        this.name = name;
    }

    void write(ListVersion version) throws IOException {
        Origin ofCopy = version.isWhole() ? Origin.COPY : Origin.CLOSED_COPY;
        String header = "version " + version.stampMillis() + " "
                + version.owner().map(owner -> ofCopy + " " + owner).orElse(Origin.OWN.name());
        directory.write(name, ListFile.contents(header, version.good().set()));
    }

    ListVersion read(SharedList.Heap heap) throws IOException {
        Header header = header();
        ListFile.Checked file = ListFile.check(path(), AllowedDirs.ANY);
        long bytes = file.measure();
        heap.reserve(bytes);
        Networks good = Networks.of(file.read(bytes));
        return new ListVersion(
                header.stampMillis(),
                Optional.of(header.owner()).filter(owner -> header.origin() != Origin.OWN),
                good,
                header.origin() == Origin.COPY ? Optional.of(good) : Optional.empty());
    }

    /** Returns whether this came from another load balancer, which may be gone for good. */
    boolean isCopy() throws IOException {
        return header().origin() == Origin.COPY;
    }

    /** Returns 0 if nothing can be read. */
    long stampMillis() {
        try {
            return header().stampMillis();
        } catch (IOException nothingSaved) {
            return 0;
        }
    }

    private Header header() throws IOException {
        try (BufferedReader lines = Files.newBufferedReader(path(), StandardCharsets.ISO_8859_1)) {
            Matcher header = HEADER.matcher(Objects.requireNonNullElse(lines.readLine(), ""));
            return header.matches()
                    ? new Header(Long.parseLong(header.group(1)), Origin.valueOf(header.group(2)), header.group(3))
                    : new Header(0, Origin.OWN, "");
        }
    }

    private Path path() {
        return directory.path().resolve(name);
    }
}
