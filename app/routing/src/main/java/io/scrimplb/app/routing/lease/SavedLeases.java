package io.scrimplb.app.routing.lease;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.core.process.state.ClusterMark;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps the leases on disk, so that their applications are served at once after a restart.
 * Thread-safe.
 */
public final class SavedLeases {
    /** Maximum age of the file. An older file is ignored because its addresses may now belong to other machines. */
    static final Duration MAX_AGE = Duration.ofHours(1);

    /** Maximum size of the file in characters. A larger write fails. */
    private static final int MAX_CHARS = 3 << 20;

    private final SavedState file;
    private final ClusterMark cluster;
    private final Clock clock;
    private final JsonTrees mapper = new JsonTrees();

    /** @param cluster identifies the cluster; leases saved for a different cluster are ignored */
    public SavedLeases(SavedStates files, ClusterMark cluster, Clock clock) {
        this.file = files.file(
                "leases.json",
                "after a restart, applications that were announced through the API will not be served"
                        + " until they are announced again");
        this.cluster = cluster;
        this.clock = clock;
    }

    /**
     * The leases saved before the last restart, as JSON text.
     *
     * @param withTokens whether join tokens from before the restart are still valid
     */
    record Content(String text, boolean withTokens) {}

    /** Returns the content saved by a previous run, or empty if the file is missing or too old. */
    Optional<Content> read() {
        return file.read(this::parse).orElse(Optional.empty());
    }

    private Optional<Content> parse(String text) throws IOException {
        JsonNode json = mapper.readTree(text);
        Instant written = Instant.parse(json.path("written").asText());
        String mark = json.path("cluster").asText();
        boolean usable = cluster.isSameCluster(mark) && !written.plus(MAX_AGE).isBefore(clock.instant());
        return usable
                ? Optional.of(new Content(mapper.text(json.path("known")), cluster.keepsTokensOf(mark)))
                : Optional.empty();
    }

    /**
     * Replaces the saved leases with the given JSON object. Does not block.
     *
     * @return a future for the error message, which is empty if the write succeeded
     */
    CompletableFuture<Optional<String>> write(String known) {
        if (known.length() > MAX_CHARS) {
            return CompletableFuture.completedFuture(Optional.of("there are too many announcements for one file"));
        }
        return file.save(() -> "{\"cluster\":" + mapper.text(TextNode.valueOf(cluster.text())) + ",\"written\":\""
                + clock.instant() + "\",\"known\":" + known + "}");
    }
}
