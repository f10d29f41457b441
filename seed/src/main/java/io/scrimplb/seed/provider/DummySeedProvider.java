package io.scrimplb.seed.provider;

import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedProvider;
import java.util.List;

/** Has no seeds and publishes nothing. For a load balancer whose address is given to the backends by hand. */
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
