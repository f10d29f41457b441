package io.scrimplb.seed.provider;

import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedProvider;
import java.util.List;

/**
 * A provider that has no seeds and publishes nothing. A load balancer can use it if the backends are configured with
 * the load balancer's address.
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
