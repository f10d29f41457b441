package io.scrimplb.proxy.http;

import io.scrimplb.proxy.spec.LimitSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a request head (RFC 9112, 3 and 5), and rejects anything ambiguous. The fields are indexes into {@link
 * #bytes}, valid until the next call to {@link #parse}. Each event loop reuses one instance for all requests.
 */
public final class RequestHead {
    private static final int MAX_METHOD_BYTES = 24;

    /**
     * The methods that normally have a request body. Besides POST and PUT (RFC 9110), the list covers common extensions
     * such as WebDAV.
     */
    private static final String[] METHODS_WITH_BODY = {
        "POST", "PUT", "PATCH", "QUERY", "PROPFIND", "PROPPATCH", "REPORT", "SEARCH", "LOCK"
    };

    // Error codes that requestLine() returns instead of an index.
    private static final int WRONG_VERSION = -2;
    private static final int MALFORMED = -3;

    private static final LocalReply BAD_REQUEST_LINE = LocalReply.badRequest("the request line is not valid");
    private static final LocalReply BAD_TARGET = LocalReply.badRequest("the request target is not valid");
    private static final LocalReply BAD_HOST = LocalReply.badRequest("the Host header is not valid");
    private static final LocalReply NO_HOST = LocalReply.badRequest("the request needs exactly one Host header");
    private static final LocalReply HOST_DISAGREES =
            LocalReply.badRequest("the host in the request target does not match the Host header");
    private static final LocalReply BAD_FRAMING =
            LocalReply.badRequest("Transfer-Encoding together with Content-Length, or before HTTP/1.1");

    public final HeaderLines lines = new HeaderLines();
    public byte[] bytes = new byte[0];

    public int methodEnd;
    public int targetStart;
    public int targetEnd;
    public int minorVersion;

    /**
     * Start index of the path. Equals {@code pathEnd} if the request target has no path. The query is not part of the
     * path.
     */
    public int pathStart;

    public int pathEnd;

    /**
     * Start index of the host name. Equals {@code hostEnd} if the request has no host. The port is not part of the
     * name. This is the client's spelling; use {@link #host()} for comparisons.
     */
    public int hostStart;

    public int hostEnd;

    /** Start index of {@code host[:port]}, exactly as the client wrote it. */
    public int authorityStart;

    public int authorityEnd;

    /** Whether an absolute target has the scheme https. */
    public boolean httpsTarget;

    /**
     * Whether the request target is a full URL, as in {@code GET http://example.com/}. The host in the URL then
     * replaces the Host header.
     */
    public boolean absoluteTarget;

    /** Whether the request uses connection-based authentication; see {@link HeaderField#logsConnectionIn}. */
    public boolean connectionLogin;

    public boolean expectsContinue;
    public boolean wantsTrailers;
    public boolean announcesTrailers;
    public boolean upgrade;
    public int acceptLine;
    public int upgradeLine;
    public int requestIdLine;

    /** Whether all header lines could be parsed. If so, {@link #prefersJson} works even for an invalid request. */
    public boolean complete;

    /** Whether the request has a {@code CDN-Loop} header, meaning that it has already been through a proxy. */
    public boolean passedOthers;

    /** Whether the request may have a header in which a proxy names its client. */
    boolean namesClient;

    /**
     * Whether the request arrived over HTTP/2 or HTTP/3, where the end of the stream marks the end of the body. Set
     * after {@link #parse}.
     */
    public boolean http2;

    /** Whether the request used HTTP/3. Only logging distinguishes it from HTTP/2. */
    public boolean http3;

    /** Whether the HTTP/2 stream ended with the head, so that no body follows. Set after {@link #parse}. */
    public boolean endsStream;

    /** The length of the head, including the final empty line. */
    int length;

    /** The canonical form of the host if the client sent an IPv6 address, otherwise null. */
    private byte @Nullable [] canonicalAddress;

    /** Null until {@link #path()} is called. */
    private @Nullable RequestPath path;

    /**
     * Parses a request head.
     *
     * @param length the length, including the final empty line
     * @return null if the head is valid, otherwise the error reply
     */
    @Nullable
    public LocalReply parse(byte[] head, int length, LimitSpec limits) {
        begin();
        bytes = head;
        this.length = length;
        int at = requestLine(length);
        if (at < 0) {
            return at == WRONG_VERSION ? LocalReply.VERSION_NOT_SUPPORTED : BAD_REQUEST_LINE;
        }
        String fault = lines.parse(head, at, length, limits.headerCount());
        if (fault != null) {
            return HeaderLines.TOO_MANY.equals(fault) ? LocalReply.HEAD_TOO_LARGE : LocalReply.badRequest(fault);
        }
        complete = true;
        LocalReply refusal = parseFields();
        if (refusal == null) {
            refusal = parseTarget();
        }
        if (refusal == null && lines.transferEncodings > 0) {
            refusal = lines.contentLength != HeaderLines.NO_LENGTH || minorVersion == 0 ? BAD_FRAMING : null;
        }
        return refusal;
    }

    /** Forgets the previous head. */
    public void begin() {
        complete = false;
        path = null;
        methodEnd = 0;
        http2 = false;
        http3 = false;
        endsStream = false;
    }

    /** Returns a copy of this valid head that is not overwritten when the next head is parsed. */
    public RequestHead copy() {
        RequestHead copy = new RequestHead();
        parseInto(copy, Arrays.copyOf(bytes, length), length);
        // Use the original's offsets instead of the newly parsed ones. Normalising a path such as /a/../b moves its
        // start within the buffer, which the parser cannot know.
        copy.targetStart = targetStart;
        copy.pathStart = pathStart;
        return copy;
    }

    /**
     * Removes identity headers, such as {@code Remote-User}, that {@code sender} may not set. The head must be valid.
     * Call this before {@code normalisePath}, because the original request line may be reparsed.
     */
    public void removeIdentity(IdentityHeaders identity, IdentityHeaders.Sender sender) {
        int end = length;
        // Iterate backwards, so that removing a line does not move the lines that are still to be checked.
        for (int i = lines.count - 1; i >= 0; i--) {
            if (identity.forbids(sender, bytes, lines.nameStart[i], lines.nameEnd[i])) {
                int next = lines.lineEnd(i);
                System.arraycopy(bytes, next, bytes, lines.nameStart[i], end - next);
                end -= next - lines.nameStart[i];
            }
        }
        if (end < length) {
            parseInto(this, bytes, end);
        }
    }

    /**
     * Reparses already validated bytes into {@code target}, which may be this object. The HTTP/2 and HTTP/3 flags are
     * carried over.
     */
    private void parseInto(RequestHead target, byte[] head, int headLength) {
        boolean wasHttp2 = http2;
        boolean wasHttp3 = http3;
        boolean endedStream = endsStream;
        LocalReply refusal = target.parse(head, headLength, new LimitSpec(length, lines.count, 1));
        if (refusal != null) {
            throw new IllegalStateException(refusal.message());
        }
        target.http2 = wasHttp2;
        target.http3 = wasHttp3;
        target.endsStream = endedStream;
    }

    /** Appends the head exactly as it was received. */
    public void copyTo(HeadBuffer out) {
        out.put(bytes, 0, length);
    }

    private int requestLine(int length) {
        int at = 0;
        while (Ascii.isToken(bytes[at])) {
            at++;
        }
        if (at == 0 || at > MAX_METHOD_BYTES || bytes[at] != ' ') {
            return MALFORMED;
        }
        methodEnd = at++;
        targetStart = at;
        at = Ascii.targetEnd(bytes, at, length);
        targetEnd = at;
        if (at == targetStart || bytes[at] != ' ') {
            return MALFORMED;
        }
        at++;
        if (at + 10 > length
                || !Ascii.equalsExactly(bytes, at, at + 5, "HTTP/")
                || bytes[at + 8] != '\r'
                || bytes[at + 9] != '\n') {
            return MALFORMED;
        }
        byte major = bytes[at + 5];
        byte minor = bytes[at + 7];
        if (bytes[at + 6] != '.' || !Ascii.isDigit(major) || !Ascii.isDigit(minor)) {
            return MALFORMED;
        }
        if (major != '1' || minor > '1') {
            return WRONG_VERSION;
        }
        minorVersion = minor - '0';
        return at + 10;
    }

    private @Nullable LocalReply parseFields() {
        connectionLogin = false;
        expectsContinue = false;
        wantsTrailers = false;
        announcesTrailers = false;
        upgrade = false;
        acceptLine = -1;
        upgradeLine = -1;
        requestIdLine = -1;
        passedOthers = false;
        namesClient = false;
        int hosts = 0;
        hostStart = 0;
        hostEnd = 0;
        canonicalAddress = null;
        authorityStart = 0;
        authorityEnd = 0;
        for (int i = 0; i < lines.count; i++) {
            int from = lines.valueStart[i];
            int to = lines.valueEnd[i];
            switch (lines.kind[i]) {
                case HeaderField.HOST -> {
                    hosts++;
                    if (!parseHost(from, to)) {
                        return BAD_HOST;
                    }
                }
                case HeaderField.EXPECT -> {
                    if (to > from && !Ascii.equals(bytes, from, to, "100-continue")) {
                        return LocalReply.EXPECTATION_FAILED;
                    }
                    // Ignore an Expect header that is empty or comes from an HTTP/1.0 client (RFC 9110, 10.1.1).
                    expectsContinue |= to > from && minorVersion == 1;
                }
                case HeaderField.TE -> wantsTrailers |= Ascii.listHas(bytes, from, to, "trailers");
                case HeaderField.TRAILER -> announcesTrailers = true;
                case HeaderField.UPGRADE -> upgradeLine = upgradeLine == -1 ? i : -2;
                case HeaderField.ACCEPT -> acceptLine = i;
                case HeaderField.AUTHORIZATION -> connectionLogin |= HeaderField.logsConnectionIn(bytes, from, to);
                case HeaderField.CDN_LOOP -> passedOthers = true;
                case HeaderField.X_FORWARDED_FOR,
                        HeaderField.X_REAL_IP,
                        HeaderField.CLIENT_ADDRESS,
                        HeaderField.OTHER_FORWARDING -> namesClient = true;
                case HeaderField.X_REQUEST_ID -> requestIdLine = requestIdLine == -1 ? i : -2;
                default -> {}
            }
        }
        if (hosts > 1 || (hosts == 0 && minorVersion == 1)) {
            return NO_HOST;
        }
        upgrade = upgradeLine >= 0 && lines.connectionUpgrade && minorVersion == 1 && mayUpgrade() && !hasUnusualBody();
        return null;
    }

    /**
     * Returns whether the {@code Upgrade} header names a single, safe protocol. Upgrades to HTTP or TLS are unsafe,
     * because they let a client smuggle requests past the proxy.
     *
     * <p>Any method is allowed, because the Docker and Kubernetes APIs upgrade POST requests.
     */
    private boolean mayUpgrade() {
        int from = lines.valueStart[upgradeLine];
        int to = lines.valueEnd[upgradeLine];
        if (to == from) {
            return false;
        }
        for (int i = from; i < to; i++) {
            if (!Ascii.isToken(bytes[i]) && bytes[i] != '/') {
                return false;
            }
        }
        return !Ascii.startsWith(bytes, from, to, "h2")
                && !Ascii.startsWith(bytes, from, to, "h3")
                && !Ascii.startsWith(bytes, from, to, "http")
                && !Ascii.startsWith(bytes, from, to, "tls");
    }

    private @Nullable LocalReply parseTarget() {
        absoluteTarget = false;
        int from = targetStart;
        if (bytes[from] == '*') {
            if (targetEnd - from != 1 || !methodIs("OPTIONS")) {
                return BAD_TARGET;
            }
            pathStart = from;
            pathEnd = targetEnd;
            return null;
        }
        if (methodIs("CONNECT")) {
            return BAD_TARGET;
        }
        if (bytes[from] != '/') {
            return parseAbsoluteTarget();
        }
        findPath(from);
        return null;
    }

    private @Nullable LocalReply parseAbsoluteTarget() {
        int skip = targetEnd - targetStart > 7 && Ascii.equals(bytes, targetStart, targetStart + 7, "http://")
                ? 7
                : targetEnd - targetStart > 8 && Ascii.equals(bytes, targetStart, targetStart + 8, "https://") ? 8 : 0;
        if (skip == 0) {
            return BAD_TARGET;
        }
        int from = targetStart + skip;
        int at = from;
        while (at < targetEnd && bytes[at] != '/' && bytes[at] != '?') {
            at++;
        }
        int statedFrom = authorityStart;
        int statedTo = authorityEnd;
        if (!parseHost(from, at)) {
            return BAD_TARGET;
        }
        // Reject the request if the host in its target differs from the Host header. The target takes priority (RFC
        // 9112, 3.2.2), so a different header could only serve to deceive the application.
        int defaultPort = HostSyntax.defaultPort(skip == 8);
        if (statedTo > statedFrom && !HostSyntax.agree(bytes, from, at, statedFrom, statedTo, defaultPort)) {
            return HOST_DISAGREES;
        }
        absoluteTarget = true;
        httpsTarget = skip == 8;
        findPath(at);
        return null;
    }

    private void findPath(int from) {
        pathStart = from;
        int at = from;
        while (at < targetEnd && bytes[at] != '?') {
            at++;
        }
        pathEnd = at;
    }

    /** Returns the request path, before any rewriting by filters. The head must be valid. */
    public RequestPath path() {
        if (path == null) {
            path = hasPath() ? RequestPath.of(text(pathStart, pathEnd)) : RequestPath.ROOT;
        }
        return path;
    }

    /**
     * Returns whether the request target has a path. The targets {@code *} and {@code http://example.com} have none.
     */
    public boolean hasPath() {
        return pathEnd > pathStart && bytes[pathStart] != '*';
    }

    /**
     * Replaces the path with its {@linkplain RequestPath#normalised normalised form}.
     */
    public void normalisePath() {
        RequestPath sent = path();
        RequestPath normal = sent.normalised();
        if (normal.text().equals(sent.text())) {
            return;
        }
        // Overwrite the path in place. If the normalised path is shorter, make it end where the old one ended, so that
        // the query and the headers need not move.
        byte[] text = normal.text().getBytes(StandardCharsets.ISO_8859_1);
        pathStart = pathEnd - text.length;
        System.arraycopy(text, 0, bytes, pathStart, text.length);
        if (!absoluteTarget) {
            targetStart = pathStart;
        }
        path = normal;
    }

    /** Parses {@code host[:port]}; false if it is invalid. */
    private boolean parseHost(int from, int to) {
        int end = HostSyntax.hostEnd(bytes, from, to);
        if (end < 0 || !HostSyntax.isPort(bytes, end, to)) {
            return false;
        }
        authorityStart = from;
        authorityEnd = to;
        hostStart = from;
        // A trailing dot does not change the host.
        hostEnd = bytes[end - 1] == '.' ? end - 1 : end;
        canonicalAddress = bytes[from] == '['
                ? HostSyntax.canonicalAddress(text(from, end)).getBytes(StandardCharsets.US_ASCII)
                : null;
        return true;
    }

    /**
     * Returns the host without its port. An IPv6 address is in canonical form, so that routes and access rules apply to
     * every spelling of it.
     */
    public String host() {
        return new String(hostBytes(), hostOffset(), hostLength(), StandardCharsets.ISO_8859_1);
    }

    /** Returns the array that contains {@link #host()} at {@link #hostOffset}, without allocating. */
    public byte[] hostBytes() {
        return canonicalAddress == null ? bytes : canonicalAddress;
    }

    public int hostOffset() {
        return canonicalAddress == null ? hostStart : 0;
    }

    public int hostLength() {
        return canonicalAddress == null ? hostEnd - hostStart : canonicalAddress.length;
    }

    public boolean hasBody() {
        return http2 ? !endsStream : lines.chunked || lines.contentLength > 0;
    }

    /**
     * Returns whether the request has a body even though its method, such as GET, normally has none. Many applications
     * leave such a body unread. If the connection stays open, they then mistake the body for the next request (RFC
     * 9110, 9.3.1).
     */
    public boolean hasUnusualBody() {
        return (lines.contentLength > 0 || unknownLength()) && !hasMethodWithBody();
    }

    /** Returns whether the method, such as POST, normally has a body. */
    public boolean hasMethodWithBody() {
        for (String method : METHODS_WITH_BODY) {
            if (methodIs(method)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the request has a body of unknown length. Forwarding such a body over HTTP/1.1 requires chunked
     * encoding.
     */
    public boolean unknownLength() {
        return lines.chunked || (http2 && !endsStream && lines.contentLength == HeaderLines.NO_LENGTH);
    }

    /** Returns the HTTP version as shown in the access log. */
    public String protocol() {
        return http3 ? "HTTP/3.0" : http2 ? "HTTP/2.0" : minorVersion == 1 ? "HTTP/1.1" : "HTTP/1.0";
    }

    /** Returns whether the client wants to keep the connection open. */
    public boolean keepAlive() {
        return minorVersion == 1 ? !lines.close : lines.keepAlive && !lines.close;
    }

    /** Returns whether the method is safe to retry (RFC 9110, 9.2.2). */
    public boolean idempotent() {
        return IdempotentMethods.has(bytes, methodEnd);
    }

    public boolean methodIs(String method) {
        return Ascii.equalsExactly(bytes, 0, methodEnd, method);
    }

    /** Whether the {@code Accept} header names HTML, as it does when a browser loads a page. */
    public boolean asksForHtml() {
        return acceptLine >= 0
                && Ascii.contains(bytes, lines.valueStart[acceptLine], lines.valueEnd[acceptLine], "text/html");
    }

    /** Whether the client asks for server-sent events. */
    public boolean acceptsOnlyEvents() {
        return acceptLine >= 0
                && Ascii.equals(bytes, lines.valueStart[acceptLine], lines.valueEnd[acceptLine], "text/event-stream");
    }

    /** Whether the client wants errors as JSON. */
    public boolean prefersJson() {
        if (acceptLine < 0) {
            return false;
        }
        int from = lines.valueStart[acceptLine];
        int to = lines.valueEnd[acceptLine];
        return Ascii.equals(bytes, from, to, "application/json")
                || (Ascii.contains(bytes, from, to, "json") && AcceptHeader.prefersJson(text(from, to)));
    }

    /** Returns all values of the header with the given lower-case name. */
    public List<String> values(String name) {
        List<String> found = new ArrayList<>(1);
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(bytes, lines.nameStart[i], lines.nameEnd[i], name)) {
                found.add(value(i));
            }
        }
        return found;
    }

    /**
     * Returns the first value of the header with the given lower-case name. If it is absent, returns null without
     * allocating.
     */
    public @Nullable String firstValue(String name) {
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(bytes, lines.nameStart[i], lines.nameEnd[i], name)) {
                return value(i);
            }
        }
        return null;
    }

    public String value(int line) {
        return text(lines.valueStart[line], lines.valueEnd[line]);
    }

    public String text(int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
    }
}
