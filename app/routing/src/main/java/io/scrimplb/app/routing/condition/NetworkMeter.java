package io.scrimplb.app.routing.condition;

import io.scrimplb.membership.HostLoad.Traffic;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringTokenizer;

/**
 * Counts the bytes that enter and leave this Linux host. Not thread-safe.
 *
 * <p>Only network cards are counted, because a packet that also passes a bridge, a VLAN or a VPN would otherwise be
 * counted several times. A container has no cards, so all of its interfaces except loopback are counted.
 */
final class NetworkMeter {
    /** The number of columns between the received bytes and the sent bytes in {@code /proc/net/dev}. */
    private static final int SKIPPED_COLUMNS = 7;

    private final Path counters;
    private final File interfaces;
    private Map<String, Traffic> previous = Map.of();
    private Set<String> counted = Set.of();
    private long receivedBytes;
    private long sentBytes;

    NetworkMeter(Path proc, Path sys) {
        this.counters = proc.resolve("net/dev");
        this.interfaces = sys.resolve("class/net").toFile();
    }

    /** Returns the totals, or empty if they cannot be read. They do not decrease when an interface is removed or reset. */
    Optional<Traffic> measure() {
        Map<String, Traffic> current;
        try {
            current = read();
        } catch (IOException | IllegalArgumentException | NoSuchElementException e) {
            return Optional.empty();
        }
        if (!current.keySet().equals(previous.keySet())) {
            counted = select(current.keySet());
        }
        for (String name : counted) {
            Traffic now = Objects.requireNonNull(current.get(name));
            Traffic before = previous.getOrDefault(name, new Traffic(0, 0));
            receivedBytes += increase(before.receivedBytes(), now.receivedBytes());
            sentBytes += increase(before.sentBytes(), now.sentBytes());
        }
        previous = current;
        return Optional.of(new Traffic(receivedBytes, sentBytes));
    }

    private static long increase(long before, long now) {
        return now < before ? now : now - before;
    }

    private Set<String> select(Set<String> names) {
        Set<String> cards = new HashSet<>();
        for (String name : names) {
            if (new File(interfaces, name + "/device").exists()) {
                cards.add(name);
            }
        }
        return cards.isEmpty() ? names : cards;
    }

    private Map<String, Traffic> read() throws IOException {
        Map<String, Traffic> traffic = new HashMap<>();
        for (String line :
                Files.readString(counters, StandardCharsets.ISO_8859_1).split("\n", -1)) {
            if (line.contains(":")) {
                StringTokenizer columns = new StringTokenizer(line, " :");
                String name = columns.nextToken();
                long received = Long.parseLong(columns.nextToken());
                for (int i = 0; i < SKIPPED_COLUMNS; i++) {
                    columns.nextToken();
                }
                traffic.put(name, new Traffic(received, Long.parseLong(columns.nextToken())));
            }
        }
        traffic.remove("lo");
        return traffic;
    }
}
