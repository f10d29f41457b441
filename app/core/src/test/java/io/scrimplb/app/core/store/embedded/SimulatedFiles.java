package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.SimulatedFleet;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Files in memory that survive a simulated restart. A process can die at a write: the file is then as before, or as after. */
final class SimulatedFiles implements StoreFiles {
    final Map<String, String> files = new TreeMap<>();
    boolean full;
    /** Writes until the process dies; negative for never. */
    int writesLeft = -1;
    /** Whether the last write happens. */
    boolean lastWriteHappens;

    @Override
    public List<String> names() {
        return files.keySet().stream().filter(name -> name.endsWith(".json")).toList();
    }

    @Override
    public Optional<String> read(String name) {
        return Optional.ofNullable(files.get(name));
    }

    @Override
    public void write(String name, String text) throws IOException {
        if (full) {
            throw new IOException("No space left on device");
        }
        if (writesLeft == 0) {
            writesLeft = -1;
            if (lastWriteHappens) {
                files.put(name, text);
            }
            throw new SimulatedFleet.Crash();
        }
        if (writesLeft > 0) {
            writesLeft--;
        }
        files.put(name, text);
    }

    @Override
    public void delete(String name) {
        files.remove(name);
    }

    @Override
    public String setAside(String name) {
        files.put(name + ".unreadable", files.remove(name));
        return name + ".unreadable";
    }

    @Override
    public String place() {
        return "memory";
    }
}
