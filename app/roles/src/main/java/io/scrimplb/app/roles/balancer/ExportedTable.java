package io.scrimplb.app.roles.balancer;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.peers.Replication;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Named entries that the operator sets, and that a feature module stores outside the documents and application files.
 * They form one section of the file that {@code scrimp config export} writes. Implementations are thread-safe.
 */
public interface ExportedTable {
    /** Returns the key of the section, such as {@code bans}. */
    String name();

    /** Returns the comment above the section, as one line. */
    String description();

    /** Returns the value of the section. A secret that is left out is written as {@code QuotedText.MASK}. */
    JsonNode export(boolean withSecrets);

    /** Returns the present entries, with their secrets. */
    Map<String, JsonNode> entries();

    /**
     * Returns the entries that the table is to have, including those that an export leaves out. Changes nothing.
     *
     * @param problems receives the errors in the section
     * @param risks receives a sentence for each difference from the exported machine that the operator must accept
     */
    Map<String, JsonNode> read(ConfigNode section, ProblemList problems, List<String> risks);

    /**
     * Saves entries that {@link #read} or {@link #entries} has returned.
     *
     * @param changes the new value of each name, or empty to remove the entry
     */
    CompletableFuture<Replication> write(Map<String, Optional<JsonNode>> changes, String author);
}
