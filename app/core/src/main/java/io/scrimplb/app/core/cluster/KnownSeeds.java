package io.scrimplb.app.core.cluster;

import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedStore;
import io.scrimplb.seed.address.PrivateAddresses;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The seeds of a provider, and those that a member knows itself: the load balancers that it remembers, and its own machine.
 *
 * <p>The latter makes {@code --join localhost} work without a cluster secret. Then a load balancer does not listen on loopback but on
 * the machine's private address, so that address is added to each loopback seed.
 */
public final class KnownSeeds implements SeedProvider {
    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "::1");

    private static final String MANUAL = "manual";

    private final SeedProvider wrapped;

    private final Supplier<List<Seed>> remembered;

    public KnownSeeds(SeedProvider wrapped) {
        this(wrapped, List::of);
    }

    /** @param remembered load balancers that this member has met; must not block */
    public KnownSeeds(SeedProvider wrapped, Supplier<List<Seed>> remembered) {
        this.wrapped = wrapped;
        this.remembered = remembered;
    }

    @Override
    public List<Seed> seeds() throws SeedException {
        List<Seed> seeds = new ArrayList<>();
        for (Seed seed : wrapped.seeds()) {
            seeds.add(seed);
            if (LOOPBACK.contains(seed.address())) {
                seeds.add(new Seed(PrivateAddresses.firstPrivate().getHostAddress(), seed.port(), seed.updated()));
            }
        }
        remembered.get().stream()
                .filter(known -> seeds.stream().noneMatch(known::sameMember))
                .forEach(seeds::add);
        return List.copyOf(seeds);
    }

    /** Whether the seed source shows that the cluster spans several machines. Unknown for a file. */
    boolean hasOtherHosts() {
        try {
            return isRemote()
                    || (type().equals(MANUAL)
                            && !wrapped.seeds().stream().allMatch(seed -> LOOPBACK.contains(seed.address())));
        } catch (SeedException e) {
            return false;
        }
    }

    @Override
    public String type() {
        return wrapped.type();
    }

    @Override
    public String location() {
        return wrapped.location();
    }

    @Override
    public boolean isRemote() {
        return wrapped.isRemote();
    }

    @Override
    public Optional<SeedStore> store() {
        return wrapped.store();
    }
}
