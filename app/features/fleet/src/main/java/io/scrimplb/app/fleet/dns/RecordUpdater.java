package io.scrimplb.app.fleet.dns;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.dnsprovider.CommandStore;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.ProviderStore;
import io.scrimplb.app.platform.dnsprovider.RecordStore;
import io.scrimplb.app.platform.dnsprovider.RecordStore.RecordSet;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the load balancers' addresses to an external name server. It writes when the addresses change, retries after
 * failures, and refreshes the records every minute in case they were modified externally. Only one thread may call
 * {@link #reconcile}; the other methods are thread-safe.
 */
public final class RecordUpdater {
    private static final Logger log = LoggerFactory.getLogger(RecordUpdater.class);

    /** Minimum interval between writes. Providers allow only a few thousand requests per hour. */
    static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Backoff RETRY = new Backoff(Duration.ofNanos(PAUSE_NANOS), Duration.ofNanos(REFRESH_NANOS));

    private final DnsConfig.Update config;
    private final RecordStore store;
    private final long ttlSeconds;

    /** The addresses last written, or empty if the name server's state is unknown. */
    private Set<InetAddress> written = Set.of();

    private long triedNanos;
    /**
     * Determines the delay before the next DNS update. The value is 0 before the first update, 1 after a success, and
     * grows with each failure.
     */
    private int attempts;

    private final Problems problems = new Problems();

    public RecordUpdater(DnsConfig.Update config, Duration ttl) {
        this(config, ttl, open(config.target()));
    }

    RecordUpdater(DnsConfig.Update config, Duration ttl, RecordStore store) {
        this.config = config;
        this.store = store;
        this.ttlSeconds = Math.max(ttl.toSeconds(), store.minTtlSeconds());
    }

    private static RecordStore open(DnsProvider target) {
        return target instanceof DnsProvider.Command command
                ? new CommandStore(command.program())
                : ProviderStore.open(target);
    }

    /** Returns the TTL of the records, which is raised to the provider's minimum if necessary. */
    public Duration ttl() {
        return Duration.ofSeconds(ttlSeconds);
    }

    /** Returns the error from the last write, if it failed. */
    public Optional<Problem> problem() {
        return problems.get().stream().findFirst();
    }

    /**
     * Writes the records if a write is due, and blocks until it finishes.
     *
     * @param addresses the addresses to publish; empty to leave the records unchanged, for example because another load
     *     balancer maintains them
     * @param nowNanos the current {@link System#nanoTime}
     */
    public void reconcile(Set<InetAddress> addresses, long nowNanos) {
        long waited = nowNanos - triedNanos;
        if (addresses.isEmpty()) {
            written = Set.of();
        } else if (attempts == 0
                || waited
                        >= (addresses.equals(written)
                                ? REFRESH_NANOS
                                : RETRY.after(attempts).toNanos())) {
            triedNanos = nowNanos;
            write(addresses);
        }
    }

    private void write(Set<InetAddress> addresses) {
        try {
            RecordSet ipv4 = records(addresses, true);
            RecordSet ipv6 = records(addresses, false);
            // Write the non-empty record set (A or AAAA) first, so that the name always has an address.
            for (RecordSet set : ipv4.addresses().isEmpty() ? List.of(ipv6, ipv4) : List.of(ipv4, ipv6)) {
                store.replace(set);
            }
            if (!addresses.equals(written)) {
                log.info("updated the DNS records of {}: {} addresses", config.name(), addresses.size());
            }
            written = addresses;
            attempts = 1;
            problems.set(List.of());
        } catch (IOException | RuntimeException e) {
            written = Set.of();
            attempts++;
            Problem failure =
                    FleetProblem.DNS_UPDATE_FAILED.of(arg("domain", config.name()), arg("error", IoErrorText.text(e)));
            if (problem().isEmpty()) {
                log.warn("{}", failure.sentence());
            }
            problems.set(List.of(failure));
        }
    }

    private RecordSet records(Set<InetAddress> all, boolean ipv4) {
        List<InetAddress> addresses = all.stream()
                .filter(address -> (address instanceof Inet4Address) == ipv4)
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
        return new RecordSet(config.zone(), config.name(), ipv4 ? "A" : "AAAA", ttlSeconds, addresses);
    }
}
