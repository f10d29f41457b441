package io.scrimplb.app.fleet.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastGoodCopyTest {

    @TempDir
    Path directory;

    private final Map<DocumentKey, Mirror.Entry> entries = new TreeMap<>();
    private Mirror mirror = Mirror.EMPTY;

    @Test
    void aStartReadsWhatWasWrittenLast() {
        Random random = new Random(1);
        LastGoodCopy copy = copy();
        for (int step = 0; step < 200; step++) {
            change(random.nextInt(60), random.nextInt(5) > 0, random.nextInt(9) == 0);
            if (step < 140) {
                continue;
            }
            copy.write(mirror);

            Mirror.Builder whole = Mirror.EMPTY.next();
            entries.values().forEach(whole::put);
            for (Mirror other : List.of(copy().read().orElseThrow(), whole.build(mirror.position()))) {
                assertThat(other.position()).isEqualTo(mirror.position());
                assertThat(other.configuration()).isEqualTo(mirror.configuration());
                assertThat(other.refusals()).isEqualTo(mirror.refusals());
                assertThat(other.digest()).isEqualTo(mirror.digest());
            }
        }
        copy.close();
    }

    @Test
    void oneChangeAmongManyDocumentsGoesToASmallFileThatIsCheckedToo() throws IOException {
        LastGoodCopy copy = copy();
        IntStream.range(0, 30).forEach(name -> change(name, true, false));
        copy.write(mirror);
        String whole = Files.readString(copy.file());
        change(0, true, false);
        copy.write(mirror);
        Path changes = copy.file().resolveSibling("changes.jsonl");
        List<String> lines = Files.readAllLines(changes);
        assertThat(lines).hasSize(2);
        assertThat(copy.file()).hasContent(whole);

        Files.write(changes, lines.subList(0, 1));
        assertThat(copy().read()).as("damaged").isEmpty();

        IntStream.range(0, 30).forEach(name -> change(name, true, false));
        copy.write(mirror);
        Files.write(changes, lines);
        assertThat(copy().read().map(Mirror::position)).as("left by a crash").contains(mirror.position());
        copy.close();
    }

    private LastGoodCopy copy() {
        return new LastGoodCopy(new StateDirectory(directory));
    }

    private void change(int name, boolean exists, boolean refused) {
        long serial = mirror.serial() + 1;
        DocumentKey key = new DocumentKey("applications", "app" + name);
        Revision revision = Revision.of(
                key, List.of(), Optional.of("{\"n\":" + serial + "}").filter(text -> exists), "", Instant.EPOCH, "");
        var entry = new Mirror.Entry(
                key,
                serial,
                Optional.of(revision),
                Optional.of("refused " + serial).filter(text -> refused));
        entries.put(key, entry);
        Mirror.Builder next = mirror.next();
        next.put(entry);
        mirror = next.build(new Mirror.Position(serial, revision.id()));
    }
}
