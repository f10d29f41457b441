package io.scrimplb.seed.provider;

import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The seeds that are written in the configuration itself. Read only. */
final class ManualSeedProvider implements SeedProvider {
    private final List<Seed> seeds;

    private ManualSeedProvider(List<Seed> seeds) {
        this.seeds = List.copyOf(seeds);
    }

    /** Creates the provider from either {@code ip} or {@code addresses}. The key {@code port} sets the default port. */
    static SeedProvider create(ProviderConfig config) throws SeedConfigException {
        int port = config.port("port", Seed.DEFAULT_PORT);
        List<String> addresses = config.texts("addresses");
        Optional<String> ip = config.optionalText("ip");
        if (ip.isPresent() == !addresses.isEmpty()) {
            throw new SeedConfigException("provider manual needs either 'ip' or 'addresses'");
        }
        String key = ip.isPresent() ? "ip" : "addresses";
        List<Seed> seeds = new ArrayList<>();
        for (String text : ip.map(List::of).orElse(addresses)) {
            try {
                seeds.add(Seed.parse(text, port));
            } catch (IllegalArgumentException e) {
                throw new SeedConfigException("'" + key + "': " + e.getMessage());
            }
        }
        return new ManualSeedProvider(seeds);
    }

    @Override
    public String type() {
        return "manual";
    }

    @Override
    public String location() {
        return seeds.stream().map(Seed::hostPort).collect(Collectors.joining(", "));
    }

    @Override
    public List<Seed> seeds() {
        return seeds;
    }
}
