package io.scrimplb.app.fleet.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Header;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Makes the response to a query (RFC 1035, with EDNS of RFC 6891). Only an answer from the zone is longer than its query. No I/O. Not
 * thread-safe, except for {@link #counts}.
 */
final class DnsQueryHandler {
    /** For queries and UDP responses. Fits every IPv6 path without fragments. */
    static final int MAX_BYTES = 1_232;

    /** How much longer than its query a UDP response may be: 12 IPv6 addresses. Longer answers need TCP, which cannot be forged. */
    static final int MAX_GROWTH_BYTES = 12 * 28;

    private static final int PLAIN_UDP_BYTES = 512;

    /** Services that answer any datagram, such as chargen, time and NTP, have ports below this one. */
    private static final int FIRST_CLIENT_PORT = 1_024;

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

    /** Numbers of queries, by the label {@code result} of their metric. */
    Map<String, LongAdder> counts() {
        return Map.of(
                "answered", answered,
                "nxdomain", unknown,
                "servfail", failed,
                "refused", refused,
                "malformed", malformed,
                "limited", limited);
    }

    /** Returns null if nothing must be sent. */
    byte @Nullable [] udp(byte[] query, InetSocketAddress client, long nowNanos) {
        ResponseRateLimit.Verdict verdict = limit.judge(client.getAddress(), nowNanos);
        if (verdict == ResponseRateLimit.Verdict.DROP) {
            limited.increment();
            return null;
        }
        byte[] response = respond(query, true, verdict == ResponseRateLimit.Verdict.TRUNCATE);
        boolean understood = response != null && response.length > Header.LENGTH;
        return understood || (response != null && mayGetError(query, client)) ? response : null;
    }

    /**
     * One forged packet can make another service send its response here. If that got an error, and the service answered again, the two
     * would never stop. So the sender must be a client, and count at most one question, which no text does.
     */
    private static boolean mayGetError(byte[] query, InetSocketAddress client) {
        return client.getPort() >= FIRST_CLIENT_PORT && query[4] == 0 && (query[5] == 0 || query[5] == 1);
    }

    /** Returns null if nothing must be sent. */
    byte @Nullable [] tcp(byte[] query) {
        return respond(query, false, false);
    }

    private byte @Nullable [] respond(byte[] wire, boolean udp, boolean truncate) {
        // Answering a response could make two servers talk to each other for ever.
        if (wire.length < Header.LENGTH || wire.length > MAX_BYTES || (wire[2] & 0x80) != 0) {
            malformed.increment();
            return null;
        }
        if (((wire[2] >> 3) & 0xf) != Opcode.QUERY) {
            refused.increment();
            return headerOnly(wire, Rcode.NOTIMP);
        }
        Message query = parse(wire);
        if (query == null) {
            malformed.increment();
            return headerOnly(wire, Rcode.FORMERR);
        }
        Message response = emptyResponse(query);
        OPTRecord edns = query.getOPT();
        boolean badVersion = edns != null && edns.getVersion() != 0;
        if (truncate) {
            limited.increment();
            response.getHeader().setFlag(Flags.TC);
        } else if (badVersion) {
            refused.increment();
        } else {
            answer(query.getQuestion(), response);
        }
        int room = PLAIN_UDP_BYTES;
        if (edns != null) {
            // The record has the upper bits of the response code.
            int upper = badVersion ? Rcode.BADVERS >> 4 : 0;
            response.addRecord(
                    new OPTRecord(MAX_BYTES, upper, 0, edns.getFlags() & ExtendedFlags.DO), Section.ADDITIONAL);
            room = Math.max(room, Math.min(edns.getPayloadSize(), MAX_BYTES));
        }
        return response.toWire(udp ? Math.min(room, wire.length + MAX_GROWTH_BYTES) : Message.MAXLENGTH);
    }

    /** Returns null unless it is one question, with or without EDNS. */
    private static @Nullable Message parse(byte[] wire) {
        try {
            Header header = new Header(wire);
            int additional = header.getCount(Section.ADDITIONAL);
            // Before parsing, so that a stranger cannot make the parser read hundreds of records.
            if (header.getCount(Section.QUESTION) != 1
                    || header.getCount(Section.ANSWER) != 0
                    || header.getCount(Section.AUTHORITY) != 0
                    || additional > 1) {
                return null;
            }
            Message query = new Message(wire);
            Record question = query.getQuestion();
            List<Record> extra = query.getSection(Section.ADDITIONAL);
            // A compressed name would be longer in the response than in the query.
            boolean whole = question != null
                    && Header.LENGTH + question.getName().length() <= wire.length
                    && Arrays.equals(
                            question.getName().toWire(),
                            Arrays.copyOfRange(
                                    wire,
                                    Header.LENGTH,
                                    Header.LENGTH + question.getName().length()));
            return whole && extra.size() == additional && (additional == 0 || query.getOPT() != null) ? query : null;
        } catch (IOException | RuntimeException e) {
            // dnsjava reports some invalid values with unchecked exceptions.
            return null;
        }
    }

    private static Message emptyResponse(Message query) {
        Message response = new Message(query.getHeader().getID());
        response.getHeader().setFlag(Flags.QR);
        if (query.getHeader().getFlag(Flags.RD)) {
            response.getHeader().setFlag(Flags.RD);
        }
        response.addRecord(query.getQuestion(), Section.QUESTION);
        return response;
    }

    private void answer(Record question, Message response) {
        int type = question.getType();
        if (question.getDClass() != DClass.IN
                || type == Type.AXFR
                || type == Type.IXFR
                || !zone.contains(question.getName())) {
            refused.increment();
            response.getHeader().setRcode(Rcode.REFUSED);
            return;
        }
        zone.answer(question.getName(), type, response);
        switch (response.getHeader().getRcode()) {
            case Rcode.NXDOMAIN -> unknown.increment();
            case Rcode.SERVFAIL -> failed.increment();
            default -> answered.increment();
        }
    }

    /** Keeps the id, the operation and the flag RD. */
    private static byte[] headerOnly(byte[] query, int rcode) {
        byte[] response = new byte[Header.LENGTH];
        response[0] = query[0];
        response[1] = query[1];
        response[2] = (byte) (0x80 | (query[2] & 0x79));
        response[3] = (byte) rcode;
        return response;
    }
}
