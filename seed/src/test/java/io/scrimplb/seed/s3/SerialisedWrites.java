package io.scrimplb.seed.s3;

import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedSet;
import io.scrimplb.seed.SeedSnapshot;
import io.scrimplb.seed.SeedStore;
import io.scrimplb.seed.SeedVersion;

/**
 * Lets one write happen at a time. The test's server needs this, because it checks If-Match and writes in two steps,
 * where S3 does both in one. Reads still overlap with writes, so conflicts do occur.
 */
record SerialisedWrites(S3SeedProvider s3, Object turn) implements SeedStore {
    @Override
    public String type() {
        return s3.type();
    }

    @Override
    public String location() {
        return s3.location();
    }

    @Override
    public SeedSnapshot read() throws SeedException {
        return s3.read();
    }

    @Override
    public void write(SeedSet seeds, SeedVersion version) throws SeedException {
        synchronized (turn) {
            s3.write(seeds, version);
        }
    }
}
