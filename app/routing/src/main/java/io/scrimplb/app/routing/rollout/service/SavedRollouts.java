package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Saves the rollout state to disk. Without it, a restarted load balancer could send requests to a version that was
 * rolled back or has not been promoted yet. Not thread-safe.
 */
public final class SavedRollouts {

    private final SavedState file;
    private final ClusterMark cluster;

    private List<RolloutMessage> written = List.of();

    /** @param cluster identifies the cluster; a file saved for a different cluster is ignored */
    public SavedRollouts(SavedStates files, ClusterMark cluster) {
        this.file = files.file(
                "rollouts.jsonl", "after a restart, this load balancer will not know which versions are on hold");
        this.cluster = cluster;
    }

    List<RolloutMessage> read() {
        List<String> lines = file.readLines(SavedRollouts::checked);
        written = !lines.isEmpty() && cluster.isSameCluster(lines.get(0))
                ? RolloutCodec.read(String.join("\n", lines.subList(1, lines.size())))
                : List.of();
        return written;
    }

    /** The first line names the cluster, and each of the others is a message. */
    private static String checked(String line) throws IOException {
        if (!ClusterMark.isText(line) && RolloutCodec.read(line).isEmpty()) {
            throw new IOException("neither a cluster nor a roll-out");
        }
        return line;
    }

    /**
     * Writes the file if its content has changed. Does not block.
     *
     * @return a future for the error message, which is empty if the write succeeded
     */
    CompletableFuture<Optional<String>> write(List<RolloutMessage> messages) {
        if (!written.equals(messages)) {
            written = messages;
            var unused = file.save(() -> text(messages));
        }
        return file.saved();
    }

    private String text(List<RolloutMessage> messages) {
        StringBuilder text = new StringBuilder(cluster.text()).append('\n');
        messages.forEach(message -> text.append(RolloutCodec.write(message)).append('\n'));
        return text.toString();
    }
}
