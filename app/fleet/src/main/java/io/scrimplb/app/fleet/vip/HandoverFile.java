package io.scrimplb.app.fleet.vip;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Passes the holder's last advertisement to the process that replaces it. */
record HandoverFile(Path path) {
    void write(VipAdvertisement last) throws IOException {
        Files.writeString(path, VipAdvertisement.CODEC.encoder().apply(last));
    }

    /** Reads and removes the file. Empty if there is none, or if the other load balancers no longer wait for this process. */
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
