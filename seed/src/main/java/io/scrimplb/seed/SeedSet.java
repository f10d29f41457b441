package io.scrimplb.seed;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.JsonErrorText;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The seed object, a JSON document that load balancers share:
 * {@code {"seeds":[{"address":"203.0.113.7","port":"9999","updated":"<RFC 3339>"}]}}. Immutable.
 *
 * <p>Unknown fields and entries that cannot be read are kept when the object is written again.
 */
public final class SeedSet {
    /**
     * Maximum size of the JSON document. A document with 1,000 seeds needs about 80 KiB, which leaves ample room for
     * unknown fields.
     */
    public static final int MAX_BYTES = 1 << 20;

    /** Maximum number of entries written. The least recently updated entries are dropped first. */
    public static final int MAX_SEEDS = 1000;

    private static final String SEEDS = "seeds";
    private static final String ADDRESS = "address";
    private static final String PORT = "port";
    private static final String UPDATED = "updated";

    private final ObjectNode root;

    private SeedSet(ObjectNode root) {
        this.root = root;
    }

    /** Returns a seed object with no seeds. */
    public static SeedSet empty() {
        ObjectNode root = Json.object();
        root.putArray(SEEDS);
        return new SeedSet(root);
    }

    /**
     * Parses a seed document. A blank document yields an empty set.
     *
     * @param version the document's version, to include in an exception
     * @param location the document's location, for error messages
     * @throws SeedCorruptException if the document is too large or malformed
     */
    static SeedSet parse(byte[] json, SeedVersion version, String location) throws SeedCorruptException {
        if (json.length > MAX_BYTES) {
            throw corrupt(location, version, "it is larger than " + MAX_BYTES + " bytes");
        }
        JsonNode node;
        try {
            node = Json.parse(json);
        } catch (JsonProcessingException e) {
            throw corrupt(location, version, "line " + lineOf(e) + ": " + JsonErrorText.text(e));
        } catch (IOException e) {
            throw corrupt(location, version, IoErrorText.text(e));
        }
        if (node == null || node.isMissingNode()) {
            return empty();
        }
        if (!(node instanceof ObjectNode root)) {
            throw corrupt(location, version, "it is not a JSON object");
        }
        JsonNode seeds = root.path(SEEDS);
        if (seeds.isMissingNode() || seeds.isNull()) {
            root.putArray(SEEDS);
        } else if (!seeds.isArray()) {
            throw corrupt(location, version, "'seeds' is not a list");
        }
        return new SeedSet(root);
    }

    private static int lineOf(JsonProcessingException e) {
        return e.getLocation() == null ? 1 : e.getLocation().getLineNr();
    }

    private static SeedCorruptException corrupt(String location, SeedVersion version, String why) {
        return new SeedCorruptException(
                location + " does not contain a valid list of load balancer addresses (" + why
                        + "); it will be overwritten the next time a load balancer publishes its address",
                version);
    }

    /** Returns up to {@link #MAX_SEEDS} seeds in document order, skipping duplicates and invalid entries. */
    public List<Seed> seeds() {
        Map<String, Seed> seeds = new LinkedHashMap<>();
        for (JsonNode entry : entries()) {
            Optional<Seed> seed = read(entry);
            if (seed.isPresent() && seeds.size() < MAX_SEEDS) {
                seeds.putIfAbsent(seed.get().member(), seed.get());
            }
        }
        return List.copyOf(seeds.values());
    }

    private ArrayNode entries() {
        return (ArrayNode) root.path(SEEDS);
    }

    /** Serializes the seed object as JSON. */
    public byte[] toJson() {
        return Json.bytes(root);
    }

    /**
     * Returns a copy with our entry refreshed and entries older than {@code pruneAfter} removed.
     *
     * <p>Entries without a valid timestamp never expire, for compatibility with the original Scrimp LB. Future
     * timestamps are reset to {@code now}, to guard against wrong clocks.
     */
    public SeedSet merge(Seed own, Instant now, Duration pruneAfter) {
        ObjectNode merged = root.deepCopy();
        ArrayNode kept = Json.array();
        boolean renewed = false;
        for (JsonNode entry : merged.path(SEEDS)) {
            Optional<Seed> seed = read(entry);
            if (seed.isEmpty()) {
                kept.add(entry);
            } else if (seed.get().sameMember(own)) {
                if (!renewed) {
                    kept.add(((ObjectNode) entry).put(UPDATED, stamp(now)));
                    renewed = true;
                }
            } else if (!stale(seed.get(), now, pruneAfter)) {
                if (fromTheFuture(seed.get(), now)) {
                    ((ObjectNode) entry).put(UPDATED, stamp(now));
                }
                kept.add(entry);
            }
        }
        if (!renewed) {
            // Store the port as a string, for compatibility with the original Scrimp LB.
            kept.addObject()
                    .put(ADDRESS, own.address())
                    .put(PORT, String.valueOf(own.port()))
                    .put(UPDATED, stamp(now));
        }
        merged.set(SEEDS, kept);
        return new SeedSet(merged).withinLimits(own);
    }

    /** Returns a copy without the given seed. */
    public SeedSet without(Seed own) {
        SeedSet copy = new SeedSet(root.deepCopy());
        copy.entries().removeIf(entry -> isOf(own, entry));
        return copy;
    }

    private static boolean isOf(Seed member, JsonNode entry) {
        return read(entry).filter(member::sameMember).isPresent();
    }

    private static String stamp(Instant now) {
        return now.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private static boolean stale(Seed seed, Instant now, Duration pruneAfter) {
        Instant updated = seed.updated();
        return updated != null && updated.isBefore(now.minus(pruneAfter));
    }

    private static boolean fromTheFuture(Seed seed, Instant now) {
        Instant updated = seed.updated();
        return updated != null && updated.isAfter(now.plusSeconds(1));
    }

    /**
     * Drops the oldest entries, but never {@code own}, until the document is within {@code MAX_SEEDS} and {@code
     * MAX_BYTES}. Entries that cannot be read count as the oldest.
     */
    private SeedSet withinLimits(Seed own) {
        ArrayNode entries = entries();
        int excess = toJson().length - MAX_BYTES;
        if (entries.size() <= MAX_SEEDS && excess <= 0) {
            return this;
        }
        List<JsonNode> oldestFirst = entries.valueStream()
                .filter(entry -> !isOf(own, entry))
                .sorted(Comparator.comparing(SeedSet::age))
                .toList();
        int surplus = entries.size() - MAX_SEEDS;
        // Compare by identity, because two entries may be equal.
        Set<JsonNode> dropped = Collections.newSetFromMap(new IdentityHashMap<>());
        for (JsonNode entry : oldestFirst) {
            if (surplus <= 0 && excess <= 0) {
                break;
            }
            dropped.add(entry);
            surplus--;
            excess -= entry.toString().length();
        }
        entries.removeIf(dropped::contains);
        return this;
    }

    private static Instant age(JsonNode entry) {
        Instant updated = read(entry).map(Seed::updated).orElse(null);
        return updated == null ? Instant.EPOCH : updated;
    }

    private static Optional<Seed> read(JsonNode entry) {
        JsonNode address = entry.path(ADDRESS);
        JsonNode port = entry.path(PORT);
        if (!entry.isObject() || !address.isTextual()) {
            return Optional.empty();
        }
        try {
            int number = port.isMissingNode() || port.isNull() ? Seed.DEFAULT_PORT : Seed.port(port.asText());
            return Optional.of(new Seed(address.asText(), number, instant(entry.path(UPDATED))));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static @Nullable Instant instant(JsonNode updated) {
        try {
            return updated.isTextual() ? OffsetDateTime.parse(updated.asText()).toInstant() : null;
        } catch (DateTimeException e) {
            return null;
        }
    }
}
