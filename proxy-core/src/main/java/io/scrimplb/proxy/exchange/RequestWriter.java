package io.scrimplb.proxy.exchange;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestIds;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Writes the request head that is sent to an endpoint. It copies the client's headers, except hop-by-hop headers, and
 * adds the {@code X-Forwarded-*} headers. Each forwarding header gets one line, because some applications refuse more.
 */
public final class RequestWriter {
    /** Identifies health checks in the access logs of applications. */
    private static final String USER_AGENT = "scrimp-health-check";

    private static final TlsSession TLS = new TlsSession("TLSv1.3", "", null);

    private static final byte[] VERSION = " HTTP/1.1\r\n".getBytes(US_ASCII);
    private static final byte[] HOST = "Host: ".getBytes(US_ASCII);
    private static final byte[] CONTENT_LENGTH = "Content-Length: ".getBytes(US_ASCII);
    private static final byte[] CHUNKED = "Transfer-Encoding: chunked\r\n".getBytes(US_ASCII);
    private static final byte[] EXPECT = "Expect: 100-continue\r\n".getBytes(US_ASCII);
    private static final byte[] TE_TRAILERS = "TE: trailers\r\n".getBytes(US_ASCII);
    private static final byte[] CONNECTION_TE = "Connection: TE\r\n".getBytes(US_ASCII);
    private static final byte[] CLOSE = "Connection: close\r\n".getBytes(US_ASCII);
    private static final byte[] UPGRADE = "Connection: Upgrade\r\nUpgrade: ".getBytes(US_ASCII);
    private static final byte[] X_FORWARDED_FOR = "X-Forwarded-For: ".getBytes(US_ASCII);
    private static final byte[] X_FORWARDED_PROTO = "X-Forwarded-Proto: http\r\n".getBytes(US_ASCII);
    private static final byte[] X_FORWARDED_PROTO_HTTPS = "X-Forwarded-Proto: https\r\n".getBytes(US_ASCII);
    private static final byte[] X_FORWARDED_PORT = "X-Forwarded-Port: ".getBytes(US_ASCII);
    private static final byte[] X_FORWARDED_HOST = "X-Forwarded-Host: ".getBytes(US_ASCII);
    private static final byte[] X_REAL_IP = "X-Real-IP: ".getBytes(US_ASCII);
    private static final byte[] X_REQUEST_ID = "X-Request-Id: ".getBytes(US_ASCII);
    private static final byte[] LIST_SEPARATOR = {',', ' '};
    private static final byte[] SLASH = {'/'};
    private static final byte[] ASTERISK = {'*'};

    private static final int NO_LINE = -1;
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;

    private RequestWriter() {}

    /**
     * Writes the request head.
     *
     * @param trusted whether the request's forwarding headers are trusted
     * @param last whether the endpoint should close the connection after the response
     * @param out the output buffer, which is cleared first
     */
    public static void write(
            RequestHead head, ClientPeer peer, boolean trusted, RequestFacts facts, boolean last, HeadBuffer out) {
        out.clear();
        out.put(head.bytes, 0, head.methodEnd + 1);
        RewrittenTarget rewritten = facts.rewritten;
        String host = rewritten == null ? null : rewritten.host();
        writeTarget(head, rewritten, out);
        out.put(VERSION);
        if (host != null) {
            out.put(HOST);
            out.put(host.getBytes(US_ASCII));
            out.putCrlf();
        } else if (head.absoluteTarget || head.authorityEnd == head.authorityStart) {
            writeAuthority(HOST, head, peer, out);
        }
        HeaderEdits edits = facts.requestEdits.count() == 0 ? null : facts.requestEdits;
        copyLines(head, trusted, host == null && !head.absoluteTarget, edits, out);
        if (edits != null) {
            edits.write(out);
        }
        writeFraming(head, out);
        if (head.upgrade) {
            out.put(UPGRADE);
            out.put(head.bytes, head.lines.valueStart[head.upgradeLine], head.lines.valueEnd[head.upgradeLine]);
            out.putCrlf();
        } else {
            writeConnection(head, last, out);
        }
        if (trusted) {
            extendForwarding(head, peer, facts.soleForwardedFor, out);
        } else {
            out.put(X_FORWARDED_FOR);
            out.put(peer.address());
            out.putCrlf();
            writeProto(peer, out);
            writeAuthority(X_FORWARDED_HOST, head, peer, out);
            writePort(head, peer, NO_LINE, NO_LINE, out);
        }
        if (edits == null || !edits.drops(X_REAL_IP, 0, X_REAL_IP.length - ": ".length())) {
            out.put(X_REAL_IP);
            out.put(facts.forwardedClient == null ? peer.address() : facts.forwardedClient);
            out.putCrlf();
        }
        out.put(X_REQUEST_ID);
        facts.putRequestId(out);
        out.putCrlf();
        CdnLoop.write(head, facts.fromParent, out);
        out.putCrlf();
    }

    private static void writeTarget(RequestHead head, @Nullable RewrittenTarget rewritten, HeadBuffer out) {
        RequestPath path = rewritten == null ? null : rewritten.path();
        int end = rewritten != null && rewritten.isPreflight() ? head.pathEnd : head.targetEnd;
        if (path != null) {
            out.put(path.text().getBytes(StandardCharsets.ISO_8859_1));
            out.put(head.bytes, head.pathEnd, end);
            return;
        }
        if (!head.absoluteTarget) {
            out.put(head.bytes, head.targetStart, end);
            return;
        }
        if (head.targetEnd == head.pathStart && head.methodIs("OPTIONS")) {
            // An OPTIONS request for a URL with no path or query refers to the server as a whole. Forward it as
            // "OPTIONS *" (RFC 9112, 3.2.4).
            out.put(ASTERISK);
            return;
        }
        if (head.pathEnd == head.pathStart) {
            out.put(SLASH);
        }
        out.put(head.bytes, head.pathStart, end);
    }

    /**
     * Writes a header containing the requested host. If an HTTP/1.0 client sent no host, the address that it connected
     * to is used.
     */
    private static void writeAuthority(byte[] name, RequestHead head, ClientPeer peer, HeadBuffer out) {
        out.put(name);
        if (head.authorityEnd > head.authorityStart) {
            out.put(head.bytes, head.authorityStart, head.authorityEnd);
        } else {
            out.put(peer.localAuthority());
        }
        out.putCrlf();
    }

    /** Copies the header lines that may be forwarded. Adjacent lines are copied in one operation for speed. */
    private static void copyLines(
            RequestHead head, boolean trusted, boolean withHost, @Nullable HeaderEdits edits, HeadBuffer out) {
        HeaderLines lines = head.lines;
        int runStart = -1;
        int runEnd = -1;
        for (int i = 0; i < lines.count; i++) {
            boolean passes = switch (lines.kind[i]) {
                case HeaderField.HOST -> withHost;
                case HeaderField.TRAILER -> head.unknownLength();
                default ->
                    HeaderField.isForwarded(lines.kind[i], trusted)
                            && !(HeaderField.isForwarding(lines.kind[i]) && lines.isRepeatedLater(i));
            };
            passes = passes && (edits == null || !edits.drops(head.bytes, lines.nameStart[i], lines.nameEnd[i]));
            if (passes && !lines.isForwardingList(i)) {
                if (runStart < 0) {
                    runStart = lines.nameStart[i];
                }
                runEnd = lines.lineEnd(i);
                continue;
            }
            if (runStart >= 0) {
                out.put(head.bytes, runStart, runEnd);
                runStart = -1;
            }
            if (passes) {
                joinList(lines, i, out);
            }
        }
        if (runStart >= 0) {
            out.put(head.bytes, runStart, runEnd);
        }
    }

    /**
     * Writes the {@code Connection} header. The value "close" is never combined with other options, because some
     * servers, such as Python's, would then not recognize it.
     */
    private static void writeConnection(RequestHead head, boolean last, HeadBuffer out) {
        if (head.wantsTrailers) {
            out.put(TE_TRAILERS);
        }
        if (last) {
            out.put(CLOSE);
        } else if (head.wantsTrailers) {
            out.put(CONNECTION_TE);
        }
    }

    private static void writeFraming(RequestHead head, HeadBuffer out) {
        if (head.unknownLength()) {
            out.put(CHUNKED);
        } else if (head.lines.contentLength != HeaderLines.NO_LENGTH) {
            out.put(CONTENT_LENGTH);
            out.putNumber(head.lines.contentLength);
            out.putCrlf();
        } else if (head.http2 && head.hasMethodWithBody()) {
            // The client could leave the length out, but an HTTP/1.1 server may insist on it (RFC 9110, 8.6).
            out.put(CONTENT_LENGTH);
            out.putNumber(0);
            out.putCrlf();
        }
        if (head.expectsContinue && head.hasBody()) {
            out.put(EXPECT);
        }
    }

    /**
     * Writes the {@code X-Forwarded-*} headers for a request from a trusted proxy. The proxy's address is appended to
     * {@code X-Forwarded-For}, and the other headers are added only if they are missing.
     *
     * @param client if not null, this address is sent as the only entry of {@code X-Forwarded-For}
     */
    private static void extendForwarding(RequestHead head, ClientPeer peer, byte @Nullable [] client, HeadBuffer out) {
        HeaderLines lines = head.lines;
        int protoLine = NO_LINE;
        int hostLine = NO_LINE;
        boolean portGiven = false;
        out.put(X_FORWARDED_FOR);
        for (int i = 0; i < lines.count; i++) {
            switch (lines.kind[i]) {
                case HeaderField.X_FORWARDED_FOR -> {
                    if (client == null && lines.valueEnd[i] > lines.valueStart[i]) {
                        out.put(head.bytes, lines.valueStart[i], lines.valueEnd[i]);
                        out.put(LIST_SEPARATOR);
                    }
                }
                case HeaderField.X_FORWARDED_PROTO -> protoLine = i;
                case HeaderField.X_FORWARDED_HOST -> hostLine = i;
                case HeaderField.X_FORWARDED_PORT -> portGiven = true;
                default -> {}
            }
        }
        out.put(client == null ? peer.address() : client);
        out.putCrlf();
        if (protoLine == NO_LINE) {
            writeProto(peer, out);
        }
        if (hostLine == NO_LINE) {
            writeAuthority(X_FORWARDED_HOST, head, peer, out);
        }
        if (!portGiven) {
            writePort(head, peer, hostLine, protoLine, out);
        }
    }

    /** Writes one line with the entries of all lines of a list, such as {@code Forwarded}, up to its last line. */
    private static void joinList(HeaderLines lines, int last, HeadBuffer out) {
        out.put(lines.bytes, lines.nameStart[last], lines.valueStart[last]);
        int start = out.length();
        for (int i = 0; i <= last; i++) {
            if (lines.haveSameName(i, last) && lines.valueEnd[i] > lines.valueStart[i]) {
                if (out.length() > start) {
                    out.put(LIST_SEPARATOR);
                }
                out.put(lines.bytes, lines.valueStart[i], lines.valueEnd[i]);
            }
        }
        out.putCrlf();
    }

    private static void writeProto(ClientPeer peer, HeadBuffer out) {
        out.put(peer.secure() ? X_FORWARDED_PROTO_HTTPS : X_FORWARDED_PROTO);
    }

    /**
     * Writes the port of the URL that the client requested. Behind another proxy or a port mapping, it differs from the
     * port of our socket.
     *
     * @param hostLine the index of a trusted {@code X-Forwarded-Host}, or {@link #NO_LINE}
     * @param protoLine the index of a trusted {@code X-Forwarded-Proto}, or {@link #NO_LINE}
     */
    private static void writePort(RequestHead head, ClientPeer peer, int hostLine, int protoLine, HeadBuffer out) {
        int start = hostLine == NO_LINE ? head.authorityStart : head.lines.valueStart[hostLine];
        int end = hostLine == NO_LINE ? head.authorityEnd : firstElementEnd(head, hostLine);
        int digits = end;
        while (digits > start && Character.isDigit(head.bytes[digits - 1])) {
            digits--;
        }
        out.put(X_FORWARDED_PORT);
        if (digits > start && digits < end && head.bytes[digits - 1] == ':') {
            out.put(head.bytes, digits, end);
        } else if (start == end) {
            out.putNumber(peer.local().getPort());
        } else {
            boolean secure = protoLine == NO_LINE ? peer.secure() : namesTls(head, protoLine);
            out.putNumber(secure ? HTTPS_PORT : HTTP_PORT);
        }
        out.putCrlf();
    }

    private static boolean namesTls(RequestHead head, int protoLine) {
        int start = head.lines.valueStart[protoLine];
        int end = firstElementEnd(head, protoLine);
        return Ascii.equals(head.bytes, start, end, "https") || Ascii.equals(head.bytes, start, end, "wss");
    }

    /** Returns the end of the first element of a list, which the proxy nearest to the client has written. */
    private static int firstElementEnd(RequestHead head, int line) {
        int end = head.lines.valueStart[line];
        while (end < head.lines.valueEnd[line] && head.bytes[end] != ',' && head.bytes[end] != ' ') {
            end++;
        }
        return end;
    }

    /**
     * Builds the head of a health check: a GET with {@code Connection: close} and the same headers as a forwarded
     * request. May be called from any thread.
     *
     * @param from the proxy's own address. A health check has no client, so headers such as {@code X-Forwarded-For}
     *     carry this address
     * @param filters the application's filters. They are not run, but the header changes that they specify are applied
     * @param keepsHost true to ignore any change that the filters specify for the host
     * @return the head, or null if the path or host is invalid
     */
    public static byte @Nullable [] healthCheck(
            String path,
            String host,
            SiteSpec site,
            InetAddress from,
            @Nullable FilterChain filters,
            boolean keepsHost) {
        byte[] asked = ("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nUser-Agent: " + USER_AGENT
                        + "\r\nAccept: */*\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII);
        RequestHead head = new RequestHead();
        if (head.parse(asked, asked.length, LimitSpec.defaults()) != null) {
            return null;
        }
        RequestFacts facts = new RequestFacts();
        facts.take(head, new RequestIds(ThreadLocalRandom.current()));
        if (filters != null) {
            RewrittenTarget target = new RewrittenTarget(head, site.secure());
            filters.editRequest(head, from, facts.requestEdits, target);
            facts.rewritten = keepsHost ? null : target;
        }
        InetSocketAddress local = new InetSocketAddress(from, site.port());
        ClientPeer peer = new ClientPeer(
                new ClientAddresses(local, local, false),
                from,
                ClientAddresses.text(from).getBytes(StandardCharsets.US_ASCII),
                local,
                site.secure() ? TLS : null);
        HeadBuffer out = new HeadBuffer();
        write(head, peer, false, facts, true, out);
        return Arrays.copyOf(out.array(), out.length());
    }
}
