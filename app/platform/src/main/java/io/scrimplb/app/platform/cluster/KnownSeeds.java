package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.platform.process.state.SavedState;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Extends the configured addresses for joining the cluster with those of previously seen load balancers.
 *
 * <p>For {@code --join localhost}, this machine's private IP address is added too. This is needed because a load
 * balancer without a cluster secret does not listen on loopback.
 *
 * <p>The addresses are also saved, so that a member that restarts does not depend on the source or on DNS.
 */
public final class KnownSeeds implements SeedProvider {
    /** The consequence of a file that cannot be written. */
    public static final String IF_UNSAVED = "after a restart, this member cannot join while its seed source is down";

    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "::1");

    private static final String MANUAL = "manual";

    private final SeedProvider wrapped;

    private final Supplier<List<Seed>> remembered;

    private final Optional<SavedState> file;
    private volatile List<Seed> fallback;

    /**
     * Wraps a seed provider. Blocks to read the file.
     *
     * @param remembered supplies the load balancers that this member has seen before; must not block
     * @param file holds the location of the source, followed by one address on each line
     */
    public KnownSeeds(SeedProvider wrapped, Supplier<List<Seed>> remembered, Optional<SavedState> file) {
        this.wrapped = wrapped;
        this.remembered = remembered;
        this.file = file;
        this.fallback = file.flatMap(saved -> saved.read(this::parse)).orElse(List.of());
    }

    /** The addresses from another source may belong to another cluster. */
    private List<Seed> parse(String text) {
        return text.startsWith(location() + "\n")
                ? text.lines()
                        .skip(1)
                        .map(line -> Seed.parse(line, Seed.DEFAULT_PORT))
                        .toList()
                : List.of();
    }

    @Override
    public List<Seed> fallback() {
        return Stream.concat(fallback.stream(), remembered.get().stream()).toList();
    }

    @Override
    public void found(List<Seed> addresses) {
        if (!Set.copyOf(addresses).equals(Set.copyOf(fallback))) {
            fallback = addresses;
            String lines = addresses.stream().map(Seed::hostPort).collect(Collectors.joining("\n"));
            var unused = file.map(saved -> saved.save(() -> location() + "\n" + lines));
        }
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

    /**
     * Returns whether the seed configuration suggests that the cluster spans several machines. That is the case if the
     * seeds come from a remote service, or if a manually listed seed is not a loopback address. The contents of a seed
     * file are not examined.
     */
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
