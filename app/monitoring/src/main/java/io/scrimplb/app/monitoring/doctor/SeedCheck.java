package io.scrimplb.app.monitoring.doctor;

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
 * Checks the seeds, through which new members find the cluster: whether the source can be read, whether this load
 * balancer publishes its address there, and whether a member answers at each seed.
 *
 * @param publication how publishing goes; empty on a backend, and if the source cannot be written
 * @param pushPeriod how often load balancers publish
 */
public record SeedCheck(
        SeedProvider provider, Supplier<Optional<SeedPublisher.Status>> publication, Duration pushPeriod, Clock clock) {
    static final String NAME = "seeds";

    private static final Duration CONNECT = Duration.ofMillis(1_500);
    /** Missed periods before a seed counts as old. */
    private static final int PERIODS = 3;
    /** A seed says when it was written. Later than now means that the clocks differ. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    List<Diagnosis> run() {
        List<Diagnosis> findings = new ArrayList<>();
        Instant now = clock.instant();
        publication.get().ifPresent(status -> published(status, now, findings));
        List<Seed> seeds;
        try {
            seeds = provider.seeds();
        } catch (SeedException e) {
            findings.add(
                    Diagnosis.fault(NAME, "new members cannot find the cluster: " + String.valueOf(e.getMessage())));
            return findings;
        }
        if (seeds.isEmpty()) {
            findings.add(Diagnosis.ok(NAME, "none; members join with --join"));
            return findings;
        }
        answering(seeds, findings);
        seeds.stream()
                .filter(seed -> seed.updated() != null && seed.updated().isAfter(now.plus(CLOCK_TOLERANCE)))
                .findFirst()
                .ifPresent(seed -> findings.add(Diagnosis.warning(
                        "clock",
                        "the seed " + seed.hostPort() + " was written at " + seed.updated() + ", and it is only "
                                + now.truncatedTo(ChronoUnit.SECONDS)
                                + " here: turn on NTP there and here (timedatectl set-ntp true)")));
        return findings;
    }

    private void published(SeedPublisher.Status status, Instant now, List<Diagnosis> to) {
        Optional<Instant> last = status.lastSuccess();
        boolean old = last.isPresent() && last.get().isBefore(now.minus(pushPeriod.multipliedBy(PERIODS)));
        if (status.lastError().isPresent() || last.isEmpty() || old) {
            to.add(Diagnosis.fault(
                    NAME,
                    "the address of this load balancer is "
                            + last.map(at -> "not renewed since " + at.truncatedTo(ChronoUnit.SECONDS))
                                    .orElse("not published")
                            + " at " + provider.location()
                            + status.lastError().map(error -> ": " + error).orElse("")));
        } else {
            to.add(Diagnosis.ok(
                    NAME,
                    "this load balancer is published at " + provider.location() + ", "
                            + Duration.between(last.get(), now).toSeconds() + " s ago"));
        }
    }

    /** A new member needs one that answers. */
    private static void answering(List<Seed> seeds, List<Diagnosis> to) {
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
            to.add(Diagnosis.ok(
                    NAME, seeds.size() == 1 ? "the seed answers" : "all " + seeds.size() + " seeds answer"));
            return;
        }
        String list = silent.stream().limit(5).collect(Collectors.joining(", ")) + (silent.size() > 5 ? ", …" : "");
        to.add(
                silent.size() < seeds.size()
                        ? Diagnosis.warning(
                                NAME,
                                "no member answers at " + list + ": start a load balancer there, or delete the address")
                        : Diagnosis.fault(
                                NAME,
                                "no member answers at " + list
                                        + ", so no new one can join: start a load balancer there,"
                                        + " open the port in its firewall, or correct the address"));
    }
}
