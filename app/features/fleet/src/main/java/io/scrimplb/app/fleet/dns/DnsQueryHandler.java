package io.scrimplb.app.fleet.dns;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.DClass;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Header;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Builds responses to DNS queries (RFC 1035, with EDNS from RFC 6891 and client subnets from RFC 7871). To limit
 * amplification attacks, only responses that carry records from the zone may be longer than the query. Performs no I/O.
 * Not thread-safe, except for {@link #counts}.
 */
final class DnsQueryHandler {
    /** Maximum size of a query or UDP response. This fits on any IPv6 path without fragmentation. */
    static final int MAX_BYTES = 1_232;

    /**
     * How much larger a UDP response may be than its query. The limit curbs amplification attacks, but leaves room for
     * 12 IPv6 addresses. Longer answers require TCP, where the source address cannot be spoofed.
     */
    static final int MAX_GROWTH_BYTES = 12 * 28;

    private static final int PLAIN_UDP_BYTES = 512;

    /**
     * Malformed queries from source ports below this value get no error response. Services on low ports, such as
     * chargen, time and NTP, answer any datagram, so responding could start an endless exchange.
     */
    private static final int FIRST_CLIENT_PORT = 1_024;

    /** The size of an OPT record without options. */
    private static final int MIN_OPT_BYTES = 11;

    /** @param badOptions whether the EDNS options are malformed, although the rest of the query is valid */
    private record Query(
            Header header,
            Record question,
            @Nullable OPTRecord edns,
            @Nullable ClientSubnetOption subnet,
            boolean badOptions) {}

    private final Zone zone;
    private final ResponseRateLimit limit;
    private final LongAdder answered = new LongAdder();
    private final LongAdder unknown = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder malformed = new LongAdder();
    private final LongAdder limited = new LongAdder();

    DnsQueryHandler(Zone zone, ResponseRateLimit limit) {
        this.zone = zone;
        this.limit = limit;
    }

    /** Returns the query counters, keyed by the metric's {@code result} label. */
    Map<String, LongAdder> counts() {
        return Map.of(
                "answered", answered,
                "nxdomain", unknown,
                "servfail", failed,
                "refused", refused,
                "malformed", malformed,
                "limited", limited);
    }

    /** Returns the response to a UDP query, or null if no response should be sent. */
    byte @Nullable [] udp(byte[] query, InetSocketAddress client, long nowNanos) {
        ResponseRateLimit.Verdict verdict = limit.judge(client.getAddress(), nowNanos);
        if (verdict == ResponseRateLimit.Verdict.DROP) {
            limited.increment();
            return null;
        }
        byte[] response = respond(query, client.getAddress(), true, verdict == ResponseRateLimit.Verdict.TRUNCATE);
        boolean understood = response != null && response.length > Header.LENGTH;
        return understood || (response != null && mayGetError(query, client)) ? response : null;
    }

    /**
     * Returns whether it is safe to answer a malformed query with an error.
     *
     * <p>By spoofing an address, an attacker can make this server and another UDP service answer each other forever. To
     * prevent such a loop, two kinds of datagram get no answer:
     *
     * <ul>
     * <li>Datagrams from a port below 1024, where such services run.
     * <li>Datagrams with a question count above 1, which are probably plain text rather than DNS.
     * </ul>
     */
    private static boolean mayGetError(byte[] query, InetSocketAddress client) {
        return client.getPort() >= FIRST_CLIENT_PORT && query[4] == 0 && (query[5] == 0 || query[5] == 1);
    }

    /** Returns the response to a TCP query, or null if no response should be sent. */
    byte @Nullable [] tcp(byte[] query, InetAddress sender) {
        return respond(query, sender, false, false);
    }

    private byte @Nullable [] respond(byte[] wire, InetAddress sender, boolean udp, boolean truncate) {
        // Drop messages of an invalid size, and messages that are themselves responses (QR bit set). Answering a
        // response could start an endless loop between two servers.
        if (wire.length < Header.LENGTH || wire.length > MAX_BYTES || (wire[2] & 0x80) != 0) {
            malformed.increment();
            return null;
        }
        if (((wire[2] >> 3) & 0xf) != Opcode.QUERY) {
            refused.increment();
            return headerOnly(wire, Rcode.NOTIMP);
        }
        Query query = parse(wire);
        if (query == null) {
            malformed.increment();
            return headerOnly(wire, Rcode.FORMERR);
        }
        Message response = emptyResponse(query);
        OPTRecord edns = query.edns();
        ClientSubnetOption subnet = query.subnet();
        boolean badVersion = edns != null && edns.getVersion() != 0;
        int scopeBits = 0;
        if (truncate) {
            limited.increment();
            response.getHeader().setFlag(Flags.TC);
        } else if (badVersion) {
            refused.increment();
        } else if (query.badOptions()) {
            // This error includes the OPT record, or the resolver would conclude that we lack EDNS (RFC 6891, 7).
            malformed.increment();
            response.getHeader().setRcode(Rcode.FORMERR);
        } else {
            // The sender can name any subnet, so it must never be used for limits or access control.
            InetAddress client = subnet == null || subnet.getSourcePrefixLength() == 0 ? sender : subnet.getAddress();
            scopeBits = answer(query.question(), client.getAddress(), response);
        }
        int room = PLAIN_UDP_BYTES;
        if (edns != null) {
            // The OPT record carries the upper bits of the response code.
            int upper = badVersion ? Rcode.BADVERS >> 4 : 0;
            // Without regions, omit the option, which tells resolvers that they need not reveal their clients'
            // networks.
            List<EDNSOption> options = subnet != null && zone.hasRegions() && !badVersion
                    ? List.of(withScope(subnet, scopeBits))
                    : List.of();
            response.addRecord(
                    new OPTRecord(MAX_BYTES, upper, 0, edns.getFlags() & ExtendedFlags.DO, options),
                    Section.ADDITIONAL);
            room = Math.max(room, Math.min(edns.getPayloadSize(), MAX_BYTES));
        }
        return response.toWire(udp ? Math.min(room, wire.length + MAX_GROWTH_BYTES) : Message.MAXLENGTH);
    }

    private static ClientSubnetOption withScope(ClientSubnetOption subnet, int scopeBits) {
        int sourceBits = subnet.getSourcePrefixLength();
        return new ClientSubnetOption(sourceBits, sourceBits == 0 ? 0 : scopeBits, subnet.getAddress());
    }

    /** Parses a query. Returns null unless it consists of exactly one question and an optional EDNS record. */
    private static @Nullable Query parse(byte[] wire) {
        try {
            Header header = new Header(wire);
            int additional = header.getCount(Section.ADDITIONAL);
            // Check the record counts in the header before parsing the rest, so that an attacker cannot make the parser
            // read hundreds of records.
            if (header.getCount(Section.QUESTION) != 1
                    || header.getCount(Section.ANSWER) != 0
                    || header.getCount(Section.AUTHORITY) != 0
                    || additional > 1) {
                return null;
            }
            byte[] records = Arrays.copyOfRange(wire, Header.LENGTH, wire.length);
            Record question = Record.fromWire(records, Section.QUESTION);
            byte[] uncompressed = question.toWire(Section.QUESTION);
            // Reject a question that uses DNS name compression. The response would repeat the name in full and so be
            // larger than the query, which helps amplification attacks.
            if (records.length < uncompressed.length
                    || !Arrays.equals(uncompressed, Arrays.copyOf(records, uncompressed.length))) {
                return null;
            }
            return additional == 0
                    ? new Query(header, question, null, null, false)
                    : parseEdns(header, question, Arrays.copyOfRange(records, uncompressed.length, records.length));
        } catch (IOException | RuntimeException e) {
            // dnsjava reports some invalid values with unchecked exceptions.
            return null;
        }
    }

    /** Parses the OPT record that follows the question (RFC 6891, 6.1.2). Returns null for any other record. */
    private static @Nullable Query parseEdns(Header header, Record question, byte[] wire) throws IOException {
        // Every record begins like a question. Check its type first, so that no other kind of record is ever parsed.
        Record start = Record.fromWire(wire, Section.QUESTION);
        if (start.getType() != Type.OPT || !start.getName().equals(Name.root) || wire.length < MIN_OPT_BYTES) {
            return null;
        }
        try {
            OPTRecord edns = (OPTRecord) Record.fromWire(wire, Section.ADDITIONAL);
            List<EDNSOption> subnets = edns.getOptions(EDNSOption.Code.CLIENT_SUBNET);
            ClientSubnetOption subnet = subnets.isEmpty() ? null : (ClientSubnetOption) subnets.get(0);
            boolean invalid = subnets.size() > 1 || (subnet != null && subnet.getScopePrefixLength() != 0);
            return new Query(header, question, edns, invalid ? null : subnet, invalid);
        } catch (IOException | IllegalArgumentException e) {
            return new Query(header, question, new OPTRecord(PLAIN_UDP_BYTES, 0, 0), null, true);
        }
    }

    private static Message emptyResponse(Query query) {
        Message response = new Message(query.header().getID());
        response.getHeader().setFlag(Flags.QR);
        if (query.header().getFlag(Flags.RD)) {
            response.getHeader().setFlag(Flags.RD);
        }
        response.addRecord(query.question(), Section.QUESTION);
        return response;
    }

    /** Fills in the response and returns its scope; see {@link Zone#answer}. */
    private int answer(Record question, byte[] client, Message response) {
        int type = question.getType();
        if (question.getDClass() != DClass.IN
                || type == Type.AXFR
                || type == Type.IXFR
                || !zone.contains(question.getName())) {
            refused.increment();
            response.getHeader().setRcode(Rcode.REFUSED);
            return 0;
        }
        int scopeBits = zone.answer(question.getName(), type, client, response);
        switch (response.getHeader().getRcode()) {
            case Rcode.NXDOMAIN -> unknown.increment();
            case Rcode.SERVFAIL -> failed.increment();
            default -> answered.increment();
        }
        return scopeBits;
    }

    /** Returns a header-only response that copies the query's ID, opcode and RD flag. */
    private static byte[] headerOnly(byte[] query, int rcode) {
        byte[] response = new byte[Header.LENGTH];
        response[0] = query[0];
        response[1] = query[1];
        response[2] = (byte) (0x80 | (query[2] & 0x79));
        response[3] = (byte) rcode;
        return response;
    }
}
