package io.scrimplb.app.fleet.vip;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A file for handing the virtual IP to a new process on the same host. The old process writes its last advertised state
 * to the file, and the new process reads it.
 */
record HandoverFile(Path path) {
    void write(VipAdvertisement last) throws IOException {
        Files.writeString(path, VipAdvertisement.CODEC.encoder().apply(last));
    }

    /**
     * Reads and deletes the virtual IP state left by the previous process. Returns empty if the file is missing, or is
     * so old that another load balancer may have taken over the address.
     */
    Optional<VipAdvertisement> take() throws IOException {
        if (!Files.exists(path)) {
            return Optional.empty();
        }
        Duration age = Duration.between(Files.getLastModifiedTime(path).toInstant(), Instant.now());
        String text = Files.readString(path);
        Files.delete(path);
        return Optional.of(VipAdvertisement.CODEC.decoder().decode(text))
                .filter(last -> age.abs().compareTo(Duration.ofNanos(VipElection.REPLACEMENT_NANOS)) < 0);
    }
}
