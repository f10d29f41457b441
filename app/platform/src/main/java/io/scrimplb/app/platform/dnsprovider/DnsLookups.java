package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.IpLiteral;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.Type;

/**
 * The blocking DNS lookups needed for a DNS challenge. Names are in lower case and have no trailing dot. Thread-safe.
 */
final class DnsLookups {
    private static final int DNS_PORT = 53;

    /**
     * Matches a safe CNAME target. Targets must be validated because they are untrusted input and are later used in
     * URLs.
     */
    private static final Pattern PLAIN_NAME = Pattern.compile("[a-z0-9_-]+(\\.[a-z0-9_-]+)+");

    private static final int MAX_ADDRESSES_OF_A_SERVER = 4;

    /** Sends a query, like {@link DnsClient#ask}. */
    interface Transport {
        Message ask(InetSocketAddress server, Message query) throws IOException;
    }

    /** The result of querying a name server for a TXT value. */
    enum Answer {
        PRESENT,
        ABSENT,
        /** The server is unreachable from this machine or is not authoritative for the zone. */
        NONE
    }

    private final Supplier<List<HostPort>> resolvers;
    private final Transport transport;

    DnsLookups(Supplier<List<HostPort>> resolvers, Transport transport) {
        this.resolvers = resolvers;
        this.transport = transport;
    }

    /** @param resolvers empty for the system resolvers */
    static DnsLookups at(List<HostPort> resolvers) {
        return new DnsLookups(
                () -> resolvers.isEmpty() ? resolversIn(Path.of("/etc/resolv.conf")) : resolvers, DnsClient::ask);
    }

    /** Returns a name and all domains above it, the longest first. */
    static List<String> suffixes(String name) {
        List<String> suffixes = new ArrayList<>(List.of(name));
        for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
            suffixes.add(name.substring(dot + 1));
        }
        return suffixes;
    }

    /**
     * Returns the resolvers listed in a file in {@code /etc/resolv.conf} format, or the local resolver if none are
     * listed.
     */
    static List<HostPort> resolversIn(Path file) {
        List<HostPort> named;
        try {
            named = Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
                    .map(line -> line.strip().split("[\\s#;]+", -1))
                    .filter(words -> words.length > 1 && words[0].equals("nameserver"))
                    .map(words -> new HostPort(words[1], DNS_PORT))
                    .toList();
        } catch (IOException e) {
            named = List.of();
        }
        return named.isEmpty() ? List.of(new HostPort("127.0.0.1", DNS_PORT)) : named;
    }

    /** Returns the target of the name's CNAME record, if it has one. */
    Optional<String> alias(String name) throws IOException {
        Optional<String> target = owned(name, Type.CNAME).stream()
                .map(record -> text(((CNAMERecord) record).getTarget()))
                .findFirst();
        if (target.isPresent() && !PLAIN_NAME.matcher(target.get()).matches()) {
            throw new IOException("the CNAME record of " + name + " does not point to a host name; correct the record");
        }
        return target;
    }

    /** Returns whether the name is the apex of a zone. */
    boolean isZone(String name) throws IOException {
        return !owned(name, Type.SOA).isEmpty();
    }

    /**
     * The name servers of a zone, according to a resolver.
     *
     * @param isPublic whether the resolver has learnt them from the Internet. The resolver of a LAN may answer for a
     *     domain by itself, with no name servers or with its own
     */
    record NameServers(List<HostPort> servers, boolean isPublic) {}

    /** Returns the name servers of a zone, or none if they cannot be looked up. */
    NameServers nameServers(String zone) {
        try {
            Message response = resolve(zone, Type.NS);
            List<HostPort> servers = owned(response, absolute(zone), Type.NS).stream()
                    .map(record -> text(((NSRecord) record).getTarget()))
                    .sorted()
                    .map(DnsLookups::nameServer)
                    .toList();
            return new NameServers(
                    servers, !servers.isEmpty() && !response.getHeader().getFlag(Flags.AA));
        } catch (IOException e) {
            return new NameServers(List.of(), false);
        }
    }

    /**
     * Returns the servers to which the zone above a name delegates it, according to that zone's own name servers.
     * Returns empty if they cannot be asked.
     */
    Optional<List<HostPort>> delegation(String name) {
        return suffixes(name).stream()
                .skip(1)
                .filter(zone -> zone.contains("."))
                .map(this::nameServers)
                .filter(found -> !found.servers().isEmpty())
                .findFirst()
                .filter(NameServers::isPublic)
                .flatMap(zone -> addressOf(zone.servers().get(0).host()))
                .flatMap(server -> delegationAt(server, name));
    }

    private Optional<List<HostPort>> delegationAt(InetAddress server, String name) {
        try {
            Message response = askWithoutRecursion(new InetSocketAddress(server, DNS_PORT), name, Type.NS);
            List<HostPort> targets = Stream.of(Section.ANSWER, Section.AUTHORITY)
                    .flatMap(section -> response.getSection(section).stream())
                    .filter(record -> record.getType() == Type.NS
                            && text(record.getName()).equals(name))
                    .map(record -> nameServer(text(((NSRecord) record).getTarget())))
                    .toList();
            boolean isCertain = !targets.isEmpty()
                    || (isAnswer(response) && response.getHeader().getFlag(Flags.AA));
            return isCertain ? Optional.of(targets) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private Message askWithoutRecursion(InetSocketAddress server, String name, int type) throws IOException {
        Message query = query(name, type);
        query.getHeader().unsetFlag(Flags.RD);
        return transport.ask(server, query);
    }

    /** Returns an address of a host, preferably of IPv4. */
    Optional<InetAddress> addressOf(String host) {
        return addresses(host, Type.A).stream()
                .findFirst()
                .or(() -> addresses(host, Type.AAAA).stream().findFirst());
    }

    /** Returns the DNS port of a host, whose name may end with a dot. */
    static HostPort nameServer(String host) {
        return new HostPort(host.replaceFirst("\\.$", ""), DNS_PORT);
    }

    /** Queries an authoritative server for the record, trying each of its addresses until one responds. */
    Answer atNameServer(HostPort server, TxtRecord record) {
        for (int type : new int[] {Type.A, Type.AAAA}) {
            for (InetAddress address : addresses(server.host(), type)) {
                try {
                    Message response =
                            askWithoutRecursion(new InetSocketAddress(address, server.port()), record.name(), Type.TXT);
                    if (isAnswer(response) && response.getHeader().getFlag(Flags.AA)) {
                        return contains(response, record) ? Answer.PRESENT : Answer.ABSENT;
                    }
                } catch (IOException e) {
                    // The next address may work.
                }
            }
        }
        return Answer.NONE;
    }

    /**
     * Returns whether the recursive resolvers can see the record. They may miss a new record because of a cached
     * negative answer.
     */
    boolean atResolvers(TxtRecord record) {
        try {
            return contains(resolve(record.name(), Type.TXT), record);
        } catch (IOException e) {
            return false;
        }
    }

    private List<InetAddress> addresses(String server, int type) {
        Optional<InetAddress> literal = IpLiteral.parse(server);
        if (literal.isPresent()) {
            return (literal.get() instanceof Inet4Address) == (type == Type.A) ? List.of(literal.get()) : List.of();
        }
        try {
            return resolve(server, type).getSection(Section.ANSWER).stream()
                    .filter(record -> record.getType() == type)
                    .flatMap(record -> IpLiteral.parse(record.rdataToString()).stream())
                    .limit(MAX_ADDRESSES_OF_A_SERVER)
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    private static boolean contains(Message response, TxtRecord wanted) {
        return response.getSection(Section.ANSWER).stream()
                .anyMatch(record ->
                        record instanceof TXTRecord txt && txt.getStrings().contains(wanted.value()));
    }

    private List<Record> owned(String name, int type) throws IOException {
        return owned(resolve(name, type), absolute(name), type);
    }

    /** Returns the records of the name itself, excluding records reached through a CNAME. */
    static List<Record> owned(Message response, Name name, int type) {
        return response.getSection(Section.ANSWER).stream()
                .filter(record -> record.getType() == type && record.getName().equals(name))
                .toList();
    }

    private Message resolve(String name, int type) throws IOException {
        Message query = query(name, type);
        String failure = "";
        for (HostPort resolver : resolvers.get()) {
            try {
                Message response = transport.ask(new InetSocketAddress(resolver.host(), resolver.port()), query);
                if (isAnswer(response)) {
                    return response;
                }
                failure = resolver + " answered " + Rcode.string(response.getRcode());
            } catch (IOException e) {
                failure = resolver + ": " + IoErrorText.text(e);
            }
        }
        throw new IOException(
                name + " cannot be looked up (" + failure + "); check its name servers, or set acme.dns.resolvers");
    }

    private static boolean isAnswer(Message response) {
        return response.getRcode() == Rcode.NOERROR || response.getRcode() == Rcode.NXDOMAIN;
    }

    private static Message query(String name, int type) throws IOException {
        return Message.newQuery(Record.newRecord(absolute(name), type, DClass.IN));
    }

    private static Name absolute(String name) throws IOException {
        return Name.fromString(name, Name.root);
    }

    private static String text(Name name) {
        return name.toString(true).toLowerCase(Locale.ROOT);
    }
}
