package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Classifies the headers that the proxy treats specially. Each kind of header has an {@code int} constant, so that
 * parse results fit in primitive arrays.
 */
public final class HeaderField {
    private static final String NTLM = "ntlm";

    /** Prefix of the Negotiate scheme, and of Nego2 in newer versions of IIS. */
    private static final String NEGOTIATE = "nego";

    /** Any other field. It is forwarded unchanged. */
    public static final int OTHER = 0;

    /**
     * A header that applies to a single connection, such as {@code Keep-Alive} or one listed in {@code Connection}. It
     * is never forwarded (RFC 9110, 7.6.1).
     */
    public static final int HOP_BY_HOP = 1;

    public static final int HOST = 2;
    public static final int CONNECTION = 3;
    public static final int CONTENT_LENGTH = 4;
    public static final int TRANSFER_ENCODING = 5;
    public static final int UPGRADE = 6;
    public static final int EXPECT = 7;
    public static final int TE = 8;
    public static final int TRAILER = 9;
    public static final int X_FORWARDED_FOR = 10;
    public static final int X_FORWARDED_PROTO = 11;
    public static final int X_FORWARDED_HOST = 12;
    public static final int X_FORWARDED_PORT = 13;
    public static final int X_REQUEST_ID = 14;

    /**
     * The {@code Forwarded} header, or an {@code X-Forwarded-*} header that has no constant of its own. It is forwarded
     * only if it comes from a trusted peer.
     */
    public static final int OTHER_FORWARDING = 15;

    public static final int ACCEPT = 16;
    public static final int USER_AGENT = 17;

    /**
     * A disguised spelling of a sensitive header, such as {@code X_Real.IP} for {@code X-Real-IP}. CGI, WSGI and PHP
     * treat both spellings as the same header. To prevent spoofing, disguised headers are never forwarded.
     */
    public static final int LOOK_ALIKE = 18;

    public static final int STRICT_TRANSPORT_SECURITY = 19;

    /** Lists the proxies that a request has passed (RFC 8586). */
    public static final int CDN_LOOP = 20;

    public static final int AUTHORIZATION = 21;

    /** {@code WWW-Authenticate} and {@code Proxy-Authenticate}. */
    public static final int AUTHENTICATE = 22;

    public static final int X_REAL_IP = 23;

    /**
     * A vendor-specific header with the client's address, such as {@code CF-Connecting-IP}. It is forwarded only if it
     * comes from a trusted peer.
     */
    public static final int CLIENT_ADDRESS = 24;

    private static final String FORWARDED_FAMILY = "x-forwarded-";

    /**
     * A header name that the proxy recognizes.
     *
     * @param guarded whether variants of the name, such as {@code X_Real_IP} for {@code X-Real-IP}, are classified as
     *     {@link #LOOK_ALIKE} and dropped
     */
    private record Name(String text, byte[] bytes, int kind, boolean guarded) {
        /**
         * Matches this name, ignoring case. This is faster than {@link HeaderField#is}, especially without the JVM's
         * optimizing compiler.
         */
        boolean isAt(byte[] b, int offset) {
            for (int i = 0; i < bytes.length; i++) {
                byte c = b[offset + i];
                if (c != bytes[i] && (c < 'A' || c > 'Z' || c + 32 != bytes[i])) {
                    return false;
                }
            }
            return true;
        }
    }

    /** The known header names, indexed by length. */
    private static final Name[][] NAMES = new Name[26][0];

    static {
        addPlain(HOST, "host");
        addPlain(CONNECTION, "connection");
        addPlain(UPGRADE, "upgrade");
        addPlain(EXPECT, "expect");
        addPlain(TE, "te");
        addPlain(TRAILER, "trailer");
        addPlain(ACCEPT, "accept");
        addPlain(USER_AGENT, "user-agent");
        addPlain(AUTHORIZATION, "authorization");
        addPlain(AUTHENTICATE, "www-authenticate", "proxy-authenticate");
        addPlain(STRICT_TRANSPORT_SECURITY, "strict-transport-security");
        addPlain(OTHER_FORWARDING, "forwarded");
        // Never forward a "Proxy" header. CGI would turn it into the variable HTTP_PROXY, which redirects the
        // application's outgoing requests (httpoxy, CVE-2016-5385).
        addPlain(HOP_BY_HOP, "keep-alive", "proxy-connection", "http2-settings", "proxy");
        addGuarded(HOP_BY_HOP, "proxy-authorization");
        addGuarded(CONTENT_LENGTH, "content-length");
        addGuarded(TRANSFER_ENCODING, "transfer-encoding");
        addGuarded(CDN_LOOP, "cdn-loop");
        addGuarded(X_REAL_IP, "x-real-ip");
        addGuarded(X_REQUEST_ID, "x-request-id");
        addGuarded(X_FORWARDED_FOR, "x-forwarded-for");
        addGuarded(X_FORWARDED_PROTO, "x-forwarded-proto");
        addGuarded(X_FORWARDED_HOST, "x-forwarded-host");
        addGuarded(X_FORWARDED_PORT, "x-forwarded-port");
        addGuarded(
                CLIENT_ADDRESS,
                "cf-connecting-ip",
                "cf-connecting-ipv6",
                "cf-pseudo-ipv4",
                "client-ip",
                "cloudfront-viewer-address",
                "do-connecting-ip",
                "fastly-client-ip",
                "fly-client-ip",
                "forwarded-for",
                "proxy-client-ip",
                "true-client-ip",
                "wl-proxy-client-ip",
                "x-appengine-user-ip",
                "x-azure-clientip",
                "x-azure-socketip",
                "x-client-ip",
                "x-cluster-client-ip",
                "x-envoy-external-address",
                "x-original-forwarded-for",
                "x-originating-ip",
                "x-proxyuser-ip",
                "x-remote-addr",
                "x-remote-ip",
                "x-true-ip");
    }

    private HeaderField() {}

    private static void addPlain(int kind, String... names) {
        add(kind, false, names);
    }

    private static void addGuarded(int kind, String... names) {
        add(kind, true, names);
    }

    private static void add(int kind, boolean guarded, String[] names) {
        for (String name : names) {
            Name[] row = Arrays.copyOf(NAMES[name.length()], NAMES[name.length()].length + 1);
            row[row.length - 1] = new Name(name, name.getBytes(StandardCharsets.US_ASCII), kind, guarded);
            NAMES[name.length()] = row;
        }
    }

    /** Classifies the header name at {@code offset}, ignoring case, and returns one of this class's constants. */
    public static int kind(byte[] b, int offset, int length) {
        // Compare the first byte before the whole name, to rule out most candidates cheaply. Setting bit 0x20 converts
        // a letter to lower case, and every known name starts with a letter.
        int first = length == 0 ? 0 : b[offset] | 0x20;
        if (length < NAMES.length) {
            for (Name name : NAMES[length]) {
                if (name.bytes[0] != first) {
                    continue;
                }
                if (name.isAt(b, offset)) {
                    return name.kind;
                }
                if (name.guarded && isAlike(b, offset, name.text)) {
                    return LOOK_ALIKE;
                }
            }
        }
        // Match any other X-Forwarded-* header, such as X-Forwarded-Scheme.
        if (first == 'x' && length > FORWARDED_FAMILY.length() && isAlike(b, offset, FORWARDED_FAMILY)) {
            return is(b, offset, FORWARDED_FAMILY) ? OTHER_FORWARDING : LOOK_ALIKE;
        }
        return OTHER;
    }

    /**
     * Returns whether to keep a header even if {@code Connection} lists it. Proxies normally remove the listed headers.
     * A client could abuse that rule to strip a header such as {@code X-Forwarded-For}.
     */
    public static boolean protectedFromConnection(int kind) {
        return switch (kind) {
            case HOST,
                    CONTENT_LENGTH,
                    TRANSFER_ENCODING,
                    X_FORWARDED_FOR,
                    X_FORWARDED_PROTO,
                    X_FORWARDED_HOST,
                    X_FORWARDED_PORT,
                    X_REQUEST_ID,
                    X_REAL_IP,
                    CLIENT_ADDRESS,
                    OTHER_FORWARDING,
                    CDN_LOOP -> true;
            default -> false;
        };
    }

    /** Whether fields of this kind name the client's address. */
    public static boolean namesClient(int kind) {
        return kind == X_REAL_IP || kind == CLIENT_ADDRESS;
    }

    /**
     * Returns whether {@code kind} is a header in which a proxy describes the original request, such as {@code
     * X-Forwarded-For}. A client could forge these headers, so they are accepted only from trusted peers.
     */
    public static boolean isForwarding(int kind) {
        return switch (kind) {
            case X_FORWARDED_FOR, X_FORWARDED_PROTO, X_FORWARDED_HOST, X_FORWARDED_PORT, OTHER_FORWARDING -> true;
            default -> namesClient(kind);
        };
    }

    /** Whether a filter may change fields of this kind. */
    static boolean isEditable(int kind) {
        return switch (kind) {
            case OTHER, ACCEPT, USER_AGENT, STRICT_TRANSPORT_SECURITY, AUTHORIZATION, AUTHENTICATE -> true;
            case OTHER_FORWARDING, X_REAL_IP, CLIENT_ADDRESS -> true;
            default -> false;
        };
    }

    /** Returns whether the bytes at {@code offset} match a lower-case word, ignoring case. */
    public static boolean is(byte[] b, int offset, String word) {
        for (int i = 0; i < word.length(); i++) {
            if (Ascii.lower(b[offset + i]) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether an application could mistake the header name in the byte range for {@code name}. For example,
     * CGI, WSGI and PHP cannot tell {@code X_Real.IP} from {@code x-real-ip}, because they ignore case and turn
     * punctuation into underscores.
     *
     * @param name the name in lower case
     */
    public static boolean isSpellingOf(byte[] b, int start, int end, String name) {
        return end - start == name.length() && isAlike(b, start, name);
    }

    private static boolean isAlike(byte[] b, int offset, String word) {
        for (int i = 0; i < word.length(); i++) {
            byte wanted = (byte) word.charAt(i);
            if ((b[offset + i] | 0x20) != wanted && (isLetterOrDigit(wanted) || isLetterOrDigit(b[offset + i]))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isLetterOrDigit(byte b) {
        return (b >= '0' && b <= '9') || (b >= 'a' && b <= 'z') || (b >= 'A' && b <= 'Z');
    }

    /**
     * Returns whether an {@code Authorization} value uses connection-based authentication. After an NTLM or Negotiate
     * login (RFC 4559), the application attributes every request on the connection to the same user.
     */
    static boolean logsConnectionIn(byte[] b, int start, int end) {
        return Ascii.startsWith(b, start, end, NTLM) || Ascii.startsWith(b, start, end, NEGOTIATE);
    }

    /**
     * Returns whether a {@code WWW-Authenticate} value offers NTLM or Negotiate. These schemes authenticate a whole
     * connection, which must then be reserved for one client. The value may list several schemes, so a substring search
     * is used. A false match merely reserves a connection needlessly.
     */
    static boolean offersConnectionLogin(byte[] b, int start, int end) {
        return Ascii.contains(b, start, end, NTLM) || Ascii.contains(b, start, end, NEGOTIATE);
    }

    /**
     * Returns whether request headers of this kind can simply be copied to the endpoint. It returns false for headers
     * that are dropped or need special handling, such as {@code Host} and {@code Content-Length}.
     */
    public static boolean isForwarded(int kind, boolean trusted) {
        return switch (kind) {
            case OTHER, ACCEPT, USER_AGENT, AUTHORIZATION, AUTHENTICATE -> true;
            case X_FORWARDED_PROTO, X_FORWARDED_HOST, X_FORWARDED_PORT, CLIENT_ADDRESS, OTHER_FORWARDING -> trusted;
            default -> false;
        };
    }
}
