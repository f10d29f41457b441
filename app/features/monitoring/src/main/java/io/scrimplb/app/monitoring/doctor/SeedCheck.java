package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.Prober.Result;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedPublisher;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Checks the seeds through which new members find the cluster. It verifies that the seed source is readable, that this
 * load balancer publishes its address there, and that each seed responds.
 */
public final class SeedCheck {
    static final String NAME = "seeds";

    private static final Duration CONNECT = Duration.ofMillis(1_500);
    /** The number of publishing periods that may pass without a successful seed update before an error is reported. */
    private static final int PERIODS = 3;
    /** The tolerated clock skew for seed timestamps that lie in the future. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    private final SeedProvider provider;
    private final Supplier<Optional<SeedPublisher.Status>> publication;
    private final Duration pushPeriod;
    private final Clock clock;

    /**
     * @param publication the publishing status; empty on a backend or if the source is read-only
     * @param pushPeriod how often load balancers publish their addresses
     */
    public SeedCheck(
            SeedProvider provider,
            Supplier<Optional<SeedPublisher.Status>> publication,
            Duration pushPeriod,
            Clock clock) {
        this.provider = provider;
        this.publication = publication;
        this.pushPeriod = pushPeriod;
        this.clock = clock;
    }

    SeedProvider provider() {
        return provider;
    }

    List<Problem> run() {
        List<Problem> findings = new ArrayList<>();
        Instant now = clock.instant();
        publication.get().ifPresent(status -> checkPublication(status, now, findings));
        List<Seed> seeds;
        try {
            seeds = provider.seeds();
        } catch (SeedException e) {
            findings.add(DoctorFinding.SEEDS_UNREADABLE.of(arg("error", String.valueOf(e.getMessage()))));
            return findings;
        }
        if (seeds.isEmpty()) {
            findings.add(DoctorFinding.NO_SEEDS.of());
            return findings;
        }
        checkReachability(seeds, findings);
        seeds.stream()
                .filter(seed -> seed.updated() != null && seed.updated().isAfter(now.plus(CLOCK_TOLERANCE)))
                .findFirst()
                .ifPresent(seed -> findings.add(DoctorFinding.SEED_FROM_FUTURE.of(
                        arg("seed", seed.hostPort()),
                        arg("time", String.valueOf(seed.updated())),
                        arg("now", now.truncatedTo(ChronoUnit.SECONDS)))));
        return findings;
    }

    private void checkPublication(SeedPublisher.Status status, Instant now, List<Problem> to) {
        Optional<Instant> last = status.lastSuccess();
        boolean old = last.isPresent() && last.get().isBefore(now.minus(pushPeriod.multipliedBy(PERIODS)));
        if (status.lastError().isPresent() || last.isEmpty() || old) {
            String error = status.lastError().orElse("no attempt has finished");
            to.add(last.map(time -> DoctorFinding.SEED_NOT_RENEWED.of(
                            arg("location", provider.location()),
                            arg("time", time.truncatedTo(ChronoUnit.SECONDS)),
                            arg("error", error)))
                    .orElse(DoctorFinding.SEED_NEVER_PUBLISHED.of(
                            arg("location", provider.location()), arg("error", error))));
        } else {
            to.add(DoctorFinding.SEED_PUBLISHED.of(
                    arg("location", provider.location()),
                    arg("seconds", Duration.between(last.get(), now).toSeconds())));
        }
    }

    /** Checks which seeds accept connections. A new member needs at least one reachable seed. */
    private static void checkReachability(List<Seed> seeds, List<Problem> to) {
        Map<InetSocketAddress, Seed> bySocket = new LinkedHashMap<>();
        seeds.forEach(seed -> bySocket.put(new InetSocketAddress(seed.address(), seed.port()), seed));
        List<String> silent = new ArrayList<>();
        Prober.probeAll(bySocket.keySet(), CONNECT).forEach((address, result) -> {
            Seed seed = bySocket.get(address);
            if (result != Result.LISTENING && seed != null) {
                silent.add(seed.hostPort());
            }
        });
        if (silent.isEmpty()) {
            to.add(DoctorFinding.SEEDS_REACHABLE.of(arg("count", seeds.size())));
            return;
        }
        String list = silent.stream().limit(5).collect(Collectors.joining(", ")) + (silent.size() > 5 ? ", …" : "");
        to.add(
                silent.size() < seeds.size()
                        ? DoctorFinding.SOME_SEEDS_UNREACHABLE.of(arg("addresses", list))
                        : DoctorFinding.ALL_SEEDS_UNREACHABLE.of(arg("addresses", list)));
    }
}
