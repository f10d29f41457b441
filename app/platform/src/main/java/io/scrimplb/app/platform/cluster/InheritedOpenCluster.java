package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a cluster that was open before an open cluster needed the setting {@code open-cluster}. A generated secret
 * would lock its members out, so it stays open until its operator decides. Methods block.
 */
record InheritedOpenCluster(Path state) {
    /** The migration to {@link #FIRST_FORMAT} leaves this file in the directory of the credentials. */
    private static final String FILE = "open-before-format-3";

    private static final int FIRST_FORMAT = 3;

    /** @param config the settings of a load balancer that has no secret */
    boolean exists(ClusterConfig config) {
        try {
            // A process that replaces another asks before it converts the directory.
            boolean unconverted =
                    new StateFormat(state, Role.LOAD_BALANCER).read().from() < FIRST_FORMAT;
            return (unconverted || Files.exists(file())) && lastRanWith(config);
        } catch (IOException e) {
            return false;
        }
    }

    /** Each run saves a hash of its cluster name and secret. */
    private boolean lastRanWith(ClusterConfig config) throws IOException {
        var files = new StateDirectory(state).below(SavedStates.DIRECTORY);
        String mark = Json.parse(files.read("backends.json").orElse("{}"))
                .path("cluster")
                .asText();
        return mark.equals(ClusterSetup.mark(config).text());
    }

    /** From now on, only the setting keeps the cluster open. */
    void end() {
        try {
            if (Files.exists(file())) {
                Files.delete(file());
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(InheritedOpenCluster.class)
                    .warn("cannot delete {}: {}", file(), IoErrorText.text(e));
        }
    }

    private Path file() {
        return SavedCredential.directory(state, Role.LOAD_BALANCER).path().resolve(FILE);
    }
}
