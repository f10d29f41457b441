package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.TSIGRecord;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.Type;
import org.xbill.DNS.Update;

/**
 * Changes DNS records through dynamic updates (RFC 2136). Each update is signed with TSIG (RFC 8945), sent over TCP,
 * and applied atomically.
 */
final class Rfc2136Store implements ProviderStore {
    /** An update takes longer than a query, because the server has to save and perhaps sign it. */
    private static final int TIMEOUT_MILLIS = 10_000;

    private final DnsProvider.Rfc2136 config;
    private final TSIG key;

    Rfc2136Store(DnsProvider.Rfc2136 config) {
        this.config = config;
        this.key = new TSIG(absolute(config.algorithm()), absolute(config.keyName()), config.secret());
    }

    private static Name absolute(String name) {
        return Name.fromConstantString(name + ".");
    }

    @Override
    public void replace(RecordSet wanted) throws IOException {
        Name name = absolute(wanted.name());
        int type = Type.value(wanted.type());
        Update update = visibleUpdate(wanted.zone(), wanted.name());
        update.delete(name, type);
        for (InetAddress address : wanted.addresses()) {
            update.add(Record.newRecord(name, type, DClass.IN, wanted.ttlSeconds(), address.getAddress()));
        }
        send(update, wanted.zone(), "dns.update.zone");
    }

    /** A server that takes updates may refuse queries, so it can only confirm a zone. */
    @Override
    public Hosting hosts(String zone) throws IOException {
        return ownData(absolute(zone), Type.SOA).isEmpty() ? Hosting.UNKNOWN : Hosting.YES;
    }

    /**
     * Returns this server and those of the zone's NS records. This server's own address records are used if it has any,
     * because a resolver that hides the zone also hides the name servers within it.
     */
    @Override
    public List<HostPort> nameServers(String zone) throws IOException {
        List<HostPort> servers = new ArrayList<>(List.of(config.server()));
        for (Record record : ownData(absolute(zone), Type.NS)) {
            Name server = record.getAdditionalName();
            List<Record> addresses = ownData(server, Type.A);
            servers.add(DnsLookups.nameServer(
                    addresses.isEmpty()
                            ? server.toString(true)
                            : addresses.get(0).rdataToString()));
        }
        return servers;
    }

    /** Returns the records of a name if the server is authoritative for them. It may be a resolver too. */
    private List<Record> ownData(Name name, int type) throws IOException {
        Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
        query.getHeader().unsetFlag(Flags.RD);
        Message response = new Message(exchange(query.toWire()));
        return response.getHeader().getFlag(Flags.AA) ? DnsLookups.owned(response, name, type) : List.of();
    }

    @Override
    public void add(TxtRecord record) throws IOException {
        Update update = visibleUpdate(record.zone(), record.name());
        update.add(text(record));
        send(update, record.zone(), "acme.dns.zone");
    }

    @Override
    public void remove(TxtRecord record) throws IOException {
        Update update = new Update(absolute(record.zone()));
        update.delete(text(record));
        send(update, record.zone(), "acme.dns.zone");
    }

    private Record text(TxtRecord record) {
        return new TXTRecord(absolute(record.name()), DClass.IN, minTtlSeconds(), record.value());
    }

    /**
     * Creates a DNS update that fails if the name is a CNAME or is delegated to another zone. Without these checks, the
     * update would appear to succeed, but the records would never be served (RFC 2136, 3.4.2.2 and 7.18).
     */
    private static Update visibleUpdate(String zone, String name) {
        Update update = new Update(absolute(zone));
        update.absent(absolute(name), Type.CNAME);
        if (!name.equals(zone)) {
            update.absent(absolute(name), Type.NS);
        }
        return update;
    }

    /** @param setting the configuration key that names the zone */
    private void send(Update update, String zone, String setting) throws IOException {
        TSIGRecord signed = key.generate(update, update.toWire(), Rcode.NOERROR, null);
        update.addRecord(signed, Section.ADDITIONAL);
        byte[] wire = exchange(update.toWire());
        Message response = new Message(wire);
        if (response.getRcode() == Rcode.YXRRSET) {
            throw new IOException(config.server()
                    + " has a CNAME or NS record for the name, which hides other records; remove that record");
        }
        if (response.getRcode() != Rcode.NOERROR) {
            TSIGRecord signature = response.getTSIG();
            boolean badKey = signature != null && signature.getError() != Rcode.NOERROR;
            throw new IOException(config.server() + " answered "
                    + (badKey
                            ? Rcode.TSIGstring(signature.getError()) + "; check the key and the clocks"
                            : Rcode.string(response.getRcode()) + "; if " + zone + " is not one of its zones, set "
                                    + setting + ", and otherwise check that the key may update that zone"));
        }
        if (key.verify(response, wire, signed) != Rcode.NOERROR) {
            throw new IOException("the response from " + config.server() + " is not signed with the configured key");
        }
    }

    private byte[] exchange(byte[] request) throws IOException {
        try {
            return DnsClient.tcp(
                    new InetSocketAddress(
                            config.server().host(), config.server().port()),
                    request,
                    TIMEOUT_MILLIS);
        } catch (IOException e) {
            throw new IOException(config.server() + " does not respond: " + IoErrorText.text(e), e);
        }
    }
}
