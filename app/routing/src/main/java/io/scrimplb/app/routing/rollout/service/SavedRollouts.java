package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.core.process.state.ClusterMark;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Keeps the state of roll-outs on disk, so that a restart lets no version in that has to wait. Only for one thread. */
public final class SavedRollouts {

    /** Applications that do not fit are left out. */
    private static final int MAX_CHARS = 3 << 20;

    private final SavedState file;
    private final ClusterMark cluster;

    private List<RolloutMessage> written = List.of();

    /** @param cluster identifies the cluster; the file of another one is not used */
    public SavedRollouts(SavedStates files, ClusterMark cluster) {
        this.file = files.file(
                "rollouts.jsonl", "after a restart, this load balancer will not know which versions are on hold");
        this.cluster = cluster;
    }

    List<RolloutMessage> read() {
        String[] parts = file.read(all -> all).orElse("").split("\n", 2);
        written = parts.length == 2 && cluster.isSameCluster(parts[0]) ? RolloutCodec.read(parts[1]) : List.of();
        return written;
    }

    /**
     * Writes the file if its content changes. Returns at once.
     *
     * @return why it cannot be written; empty if it is on disk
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
        // Members with join tokens can cause many roll-outs, but no decisions of operators.
        List<RolloutMessage> decidedFirst = new ArrayList<>(messages);
        decidedFirst.sort(Comparator.comparingLong(message -> -message.state().decidedAt()));
        for (RolloutMessage message : decidedFirst) {
            if (text.length() < MAX_CHARS) {
                text.append(RolloutCodec.write(message)).append('\n');
            }
        }
        return text.toString();
    }
}
