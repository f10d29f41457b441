package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.dnsprovider.DnsLookups.Answer;
import io.scrimplb.app.platform.dnsprovider.DnsLookups.NameServers;
import io.scrimplb.app.platform.dnsprovider.TxtStore.Hosting;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locates and creates the TXT record for an ACME challenge (RFC 8555, 8.4), and waits until the CA can see it. Methods
 * may block for minutes. Exception messages are single lines without secrets. Thread-safe.
 */
public final class ChallengeDns {
    private static final Logger log = LoggerFactory.getLogger(ChallengeDns.class);

    private static final Duration LOOKUP_LIMIT = Duration.ofMinutes(1);
    private static final Duration PROVIDER_LIMIT = Duration.ofMinutes(5);

    /**
     * How long to wait for a challenge record when using the cluster's built-in name servers. The record normally
     * appears in about a second, so a timeout indicates a missing DNS delegation.
     */
    private static final Duration BUILT_IN_LIMIT = Duration.ofMinutes(1);

    private static final Duration PAUSE = Duration.ofSeconds(2);

    /**
     * How much longer to wait after our own queries have found the record. With anycast DNS, many servers share one
     * address, and the CA may reach one that does not have the record yet.
     */
    private static final Duration SPREADING = Duration.ofSeconds(5);

    /** A resolver that answers for a domain by itself also hides the CNAME record that delegates a challenge. */
    private static final String HIDDEN_ALIAS =
            ". If the name is meant to be a CNAME, set acme.dns.resolvers to a public resolver";

    private static final int MAX_ALIASES = 8;
    private static final int MAX_NAME_SERVERS = 13;

    /**
     * Specifies where DNS-01 records are created.
     *
     * @param provider the DNS provider, or empty for the cluster's own name servers
     * @param zone the configured zone, if any. Other zones are asked of the provider, or else looked up in DNS
     * @param resolvers the resolvers to query, or empty for the system resolvers
     */
    public record Settings(Optional<DnsProvider> provider, Optional<String> zone, List<HostPort> resolvers) {}

    /** A clock that tests can replace. */
    interface Time {
        default long nanos() {
            return System.nanoTime();
        }

        default void sleep(Duration time) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        }
    }

    private final Supplier<TxtStore> store;
    private final boolean builtIn;
    private final Optional<String> configuredZone;
    private final DnsLookups lookups;
    private final Time time;

    /**
     * Creates an instance from the settings.
     *
     * @param ownServers supplies the cluster's own name servers; not called before the first challenge
     */
    public static ChallengeDns of(Settings config, Supplier<TxtStore> ownServers) {
        Optional<TxtStore> provider = config.provider().map(ProviderStore::open);
        return new ChallengeDns(
                () -> provider.orElseGet(ownServers),
                provider.isEmpty(),
                config.zone(),
                DnsLookups.at(config.resolvers()),
                new Time() {});
    }

    ChallengeDns(
            Supplier<TxtStore> store, boolean builtIn, Optional<String> configuredZone, DnsLookups lookups, Time time) {
        this.store = store;
        this.builtIn = builtIn;
        this.configuredZone = configuredZone;
        this.lookups = lookups;
        this.time = time;
    }

    /**
     * Determines the name and zone of a challenge's TXT record, following any CNAME chain that starts at {@code name}.
     *
     * @param permitted tests whether the record may be created at the end of the chain. This check is needed because a
     *     CNAME can point into somebody else's domain
     */
    public TxtRecord locate(String name, String value, Predicate<String> permitted) throws IOException {
        long start = time.nanos();
        String target = name;
        Optional<String> alias = firstAlias(name);
        for (int followed = 0; alias.isPresent(); followed++) {
            if (followed == MAX_ALIASES || hasPassed(LOOKUP_LIMIT, start)) {
                throw new IOException("the CNAME chain of " + name + " loops or is too long; correct the records");
            }
            target = alias.get();
            alias = aliasOf(target);
        }
        if (!target.equals(name) && !permitted.test(target)) {
            throw new IOException(name + " is a CNAME for " + target
                    + ", which is outside the domains of the backend's token; use a token that includes the"
                    + " CNAME's target, or remove the CNAME");
        }
        return new TxtRecord(zoneOf(target, start), target, value);
    }

    /** Most names have no CNAME. If we know the zone, a failed lookup is therefore no reason not to try. */
    private Optional<String> firstAlias(String name) throws IOException {
        try {
            return aliasOf(name);
        } catch (IOException e) {
            if (!isInConfiguredZone(name)) {
                throw e;
            }
            log.warn("{}; creating the TXT record there anyway", e.getMessage());
            return Optional.empty();
        }
    }

    private boolean isInConfiguredZone(String name) {
        return configuredZone.filter(zone -> ("." + name).endsWith("." + zone)).isPresent();
    }

    /**
     * Returns the target of the CNAME record at {@code name}, or empty if there is none.
     *
     * <p>With an external DNS provider, wildcard CNAMEs such as {@code *.example.com} are ignored. Wildcards apply only
     * to names without records, and we are about to create a TXT record at {@code name}.
     */
    private Optional<String> aliasOf(String name) throws IOException {
        Optional<String> alias = lookups.alias(name);
        String wildcard = "*" + name.substring(name.indexOf('.'));
        return alias.isPresent() && !builtIn && alias.equals(lookups.alias(wildcard)) ? Optional.empty() : alias;
    }

    /**
     * Returns the zone in which a record has to be created. The provider decides if it can, because the resolver of a
     * LAN may hide the public zone, or claim one that the public does not see.
     */
    private String zoneOf(String name, long start) throws IOException {
        if (isInConfiguredZone(name)) {
            return configuredZone.orElseThrow();
        }
        String reason = "the resolver may answer for this domain by itself; set acme.dns.zone";
        Optional<String> resolved = Optional.empty();
        try {
            resolved = zoneAtResolvers(name, start);
        } catch (IOException e) {
            reason = String.valueOf(e.getMessage());
        }
        if (builtIn) {
            // Our own name servers answer for any name. The zone only tells where to check the record.
            return resolved.orElse(name);
        }

        // The provider may also have a deeper zone that was never delegated, so a public zone comes first.
        Set<String> candidates = new LinkedHashSet<>();
        resolved.filter(zone -> lookups.nameServers(zone).isPublic()).ifPresent(candidates::add);
        candidates.addAll(DnsLookups.suffixes(name));
        boolean isDenied = true;
        try {
            for (String zone : candidates) {
                Hosting hosting = store.get().hosts(zone);
                if (hosting == Hosting.YES) {
                    return zone;
                }
                isDenied &= hosting == Hosting.NO;
            }
        } catch (IOException e) {
            isDenied = false;
            reason = "the DNS provider cannot be asked: " + e.getMessage();
        }
        if (isDenied) {
            throw new IOException("the DNS provider has no zone that contains " + name
                    + "; give the token permission to read the zone and to edit its records" + HIDDEN_ALIAS);
        }
        if (resolved.isEmpty()) {
            throw new IOException("no zone in DNS contains " + name + "; " + reason);
        }
        return resolved.get();
    }

    /** Returns the nearest zone that the resolvers know. A top-level domain only shows that they hide the zone. */
    private Optional<String> zoneAtResolvers(String name, long start) throws IOException {
        for (String zone : DnsLookups.suffixes(name)) {
            if (zone.contains(".") && !hasPassed(LOOKUP_LIMIT, start) && lookups.isZone(zone)) {
                return Optional.of(zone);
            }
        }
        return Optional.empty();
    }

    /** Creates the record. Changes are serialized, because a provider may lock the zone during a change. */
    public synchronized void add(TxtRecord record) throws IOException {
        try {
            store.get().add(record);
        } catch (IOException e) {
            throw new IOException(
                    "the DNS provider cannot create " + record.name() + " in the zone " + record.zone() + ": "
                            + e.getMessage() + (String.valueOf(e.getMessage()).contains("CNAME") ? HIDDEN_ALIAS : ""),
                    e);
        }
    }

    /** Deletes the record. A failure is retried once, because nothing else would clean the record up. */
    public void remove(TxtRecord record) throws IOException, InterruptedException {
        try {
            removeOnce(record);
        } catch (IOException e) {
            time.sleep(PAUSE);
            removeOnce(record);
        }
    }

    private synchronized void removeOnce(TxtRecord record) throws IOException {
        store.get().remove(record);
    }

    /**
     * Waits until the record is visible on the zone's name servers.
     *
     * <p>Servers that ignore our first query are skipped, since a firewall may be in the way. If no server answers, the
     * recursive resolvers are polled instead.
     */
    public void await(TxtRecord record) throws IOException, InterruptedException {
        long start = time.nanos();
        Duration limit = builtIn ? BUILT_IN_LIMIT : PROVIDER_LIMIT;
        List<HostPort> pending = new ArrayList<>(
                nameServers(record.zone()).stream().limit(MAX_NAME_SERVERS).toList());
        Set<HostPort> answering = new HashSet<>();
        while (!hasPassed(limit, start)) {
            time.sleep(PAUSE);
            for (Iterator<HostPort> iterator = pending.iterator(); iterator.hasNext() && !hasPassed(limit, start); ) {
                HostPort server = iterator.next();
                Answer answer = lookups.atNameServer(server, record);
                if (answer != Answer.NONE) {
                    answering.add(server);
                }
                if (answer == Answer.PRESENT || !answering.contains(server)) {
                    iterator.remove();
                }
            }
            if (pending.isEmpty() && (!answering.isEmpty() || lookups.atResolvers(record))) {
                time.sleep(SPREADING);
                return;
            }
        }
        pending.retainAll(answering);
        if (!pending.isEmpty()) {
            throw new IOException("the name server " + pending.get(0).host() + " does not have the TXT record "
                    + record.name() + " after "
                    + limit.toSeconds() + " s; "
                    + (builtIn
                            ? "delegate that name to the load balancers on which dns.address is set"
                            : "check that acme.dns names the provider of the zone " + record.zone())
                    + ". If it is a server of your LAN, set acme.dns.resolvers to a public resolver");
        }
        log.warn(
                "the TXT record {} cannot be checked from this machine; asking the CA to validate it anyway",
                record.name());
    }

    /** Returns the public name servers of a zone. If the resolvers do not know them, the provider may. */
    private List<HostPort> nameServers(String zone) {
        NameServers resolved = lookups.nameServers(zone);
        try {
            List<HostPort> provided =
                    resolved.isPublic() ? List.of() : store.get().nameServers(zone);
            return provided.isEmpty() ? resolved.servers() : provided;
        } catch (IOException e) {
            log.debug("{}", e.getMessage());
            return resolved.servers();
        }
    }

    private boolean hasPassed(Duration limit, long startNanos) {
        return time.nanos() - startNanos >= limit.toNanos();
    }
}
