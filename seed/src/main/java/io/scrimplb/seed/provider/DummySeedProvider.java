package io.scrimplb.seed.provider;

import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedProvider;
import java.util.List;

/**
 * A provider that has no seeds and publishes nothing. It is for load balancers whose address is configured manually on
 * the backends.
 */
final class DummySeedProvider implements SeedProvider {
    @Override
    public String type() {
        return "dummy";
    }

    @Override
    public String location() {
        return "nowhere (provider dummy)";
    }

    @Override
    public List<Seed> seeds() {
        return List.of();
    }
}
