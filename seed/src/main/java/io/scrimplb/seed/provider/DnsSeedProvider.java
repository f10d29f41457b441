package io.scrimplb.seed.provider;

import io.scrimplb.io.IoErrorText;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.naming.NamingException;

/**
 * Reads seeds from the DNS records of a configured NAME.
 *
 * <p>It first looks for SRV records at {@code _scrimp._tcp.NAME} and sorts them by priority. If there are none, it uses
 * the A and AAAA records of NAME with the configured port. A NAME that starts with an underscore is taken as the
 * complete SRV name and has no such fallback.
 */
final class DnsSeedProvider implements SeedProvider {
    private static final int MAX_RECORDS = 100;

    private static final int MAX_NAME_LENGTH = 253;
    private static final String SERVICE = "_scrimp._tcp.";

    private final String name;
    private final int port;
    private final DnsLookup lookup;

    DnsSeedProvider(String name, int port, DnsLookup lookup) {
        this.name = name;
        this.port = port;
        this.lookup = lookup;
    }

    /**
     * Creates the provider from the keys {@code name} and {@code port}. The port applies only to A and AAAA records.
     */
    static SeedProvider create(ProviderConfig config) throws SeedConfigException {
        String name = config.text("name");
        if (!name.matches("[A-Za-z0-9_]([A-Za-z0-9_.-]*)") || name.length() > MAX_NAME_LENGTH) {
            throw new SeedConfigException("'name' is not a DNS name: " + name);
        }
        return new DnsSeedProvider(name, config.port("port", Seed.DEFAULT_PORT), DnsLookup.system());
    }

    @Override
    public String type() {
        return "dns";
    }

    @Override
    public String location() {
        return "DNS name " + name;
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public List<Seed> seeds() throws SeedException {
        boolean service = name.startsWith("_");
        try {
            List<Seed> targets = services(service ? name : SERVICE + name);
            if (!targets.isEmpty() || service) {
                return targets;
            }
            List<String> addresses = new ArrayList<>(lookup.records(name, "A"));
            addresses.addAll(lookup.records(name, "AAAA"));
            return seeds(addresses.isEmpty() ? lookup.systemAddresses(name) : addresses);
        } catch (NamingException e) {
            List<String> known = service ? List.of() : lookup.systemAddresses(name);
            if (!known.isEmpty()) {
                return seeds(known);
            }
            throw new SeedException(
                    location() + ": no name server answered; check provider-config.name and this"
                            + " machine's name servers (" + IoErrorText.text(e) + ")",
                    e);
        }
    }

    private List<Seed> seeds(List<String> addresses) {
        return addresses.stream()
                .limit(MAX_RECORDS)
                .map(address -> new Seed(address, port, null))
                .toList();
    }

    private List<Seed> services(String serviceName) throws NamingException {
        return lookup.records(serviceName, "SRV").stream()
                .flatMap(record -> ServiceRecord.parse(record).stream())
                .sorted()
                .limit(MAX_RECORDS)
                .map(target -> new Seed(target.host(), target.port(), null))
                .toList();
    }

    /** The data of an SRV record: {@code priority weight port host}. */
    private record ServiceRecord(int priority, int weight, int port, String host) implements Comparable<ServiceRecord> {
        static Optional<ServiceRecord> parse(String record) {
            String[] fields = record.split(" ", -1);
            if (fields.length != 4) {
                return Optional.empty();
            }
            String host = fields[3].endsWith(".") ? fields[3].substring(0, fields[3].length() - 1) : fields[3];
            try {
                // Skip an SRV record whose target is ".", which means that the service is not available (RFC 2782).
                return host.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new ServiceRecord(
                                Integer.parseInt(fields[0]), Integer.parseInt(fields[1]), Seed.port(fields[2]), host));
            } catch (IllegalArgumentException e) {
                return Optional.empty();
            }
        }

        @Override
        public int compareTo(ServiceRecord other) {
            int byPriority = Integer.compare(priority, other.priority);
            return byPriority != 0 ? byPriority : Integer.compare(other.weight, weight);
        }
    }
}
