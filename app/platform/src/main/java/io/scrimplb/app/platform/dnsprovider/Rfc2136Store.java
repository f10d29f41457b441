package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.xbill.DNS.DClass;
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
        send(update, wanted.zone());
    }

    @Override
    public void add(TxtRecord record) throws IOException {
        Update update = visibleUpdate(record.zone(), record.name());
        update.add(text(record));
        send(update, record.zone());
    }

    @Override
    public void remove(TxtRecord record) throws IOException {
        Update update = new Update(absolute(record.zone()));
        update.delete(text(record));
        send(update, record.zone());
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

    private void send(Update update, String zone) throws IOException {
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
                            : Rcode.string(response.getRcode()) + "; check that the key may update the zone " + zone));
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
                    request);
        } catch (IOException e) {
            throw new IOException(config.server() + " does not respond: " + IoErrorText.text(e), e);
        }
    }
}
