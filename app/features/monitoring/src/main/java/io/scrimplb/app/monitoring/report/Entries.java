package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.io.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts between records and the JSON lists that load balancers exchange and that the API returns. Stateless. */
final class Entries {
    /** The JSON field that lists which load balancers reported a merged entry. */
    static final String SEEN_BY = "load-balancers";

    private static final Logger log = LoggerFactory.getLogger(Entries.class);

    private Entries() {}

    /** Converts one record at a time, so that the records of a long list are not all in memory at once. */
    static ArrayNode write(Stream<? extends Record> records) {
        ArrayNode entries = Json.array();
        records.forEachOrdered(record -> entries.add(Json.tree(record)));
        return entries;
    }

    /**
     * Converts JSON entries to records. Unreadable entries are skipped, because they may come from a load balancer that
     * runs a different version.
     */
    static <T> List<T> read(Iterable<JsonNode> entries, Class<T> type) {
        List<T> records = new ArrayList<>();
        for (JsonNode entry : entries) {
            try {
                records.add(Json.read(entry, type));
            } catch (IllegalArgumentException e) {
                log.debug("skipped an unreadable {}: {}", type.getSimpleName(), e.getMessage());
            }
        }
        return records;
    }
}
