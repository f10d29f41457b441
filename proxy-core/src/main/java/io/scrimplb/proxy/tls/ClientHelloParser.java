package io.scrimplb.proxy.tls;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses a complete TLS ClientHello. The input is untrusted, so every length field is checked against the data that
 * follows it.
 *
 * <p>If an extension that this parser reads occurs twice, the message is rejected (RFC 8446, 4.2). Otherwise the proxy
 * and another program might act on different copies, such as two different server names.
 */
final class ClientHelloParser {
    /**
     * Maximum number of entries in a list. TLS libraries allocate objects for each entry, however small. Browsers send
     * fewer than 30, and a client that names every public CA sends about 150.
     */
    static final int MAX_ENTRIES = 256;

    /** Maximum length of a list of two-byte codes. A scanner that offers every registered cipher suite still fits. */
    static final int MAX_CODES = 512;

    private static final int RANDOM_BYTES = 32;
    private static final int MAX_SESSION_ID_BYTES = 32;
    private static final int TLS13 = 0x0304;

    private static final int SERVER_NAME = 0;
    private static final int SUPPORTED_GROUPS = 10;
    private static final int SIGNATURE_ALGORITHMS = 13;
    private static final int APPLICATION_PROTOCOLS = 16;
    private static final int PRE_SHARED_KEY = 41;
    private static final int SUPPORTED_VERSIONS = 43;
    private static final int CERTIFICATE_AUTHORITIES = 47;
    private static final int CERTIFICATE_SIGNATURE_ALGORITHMS = 50;
    private static final int KEY_SHARE = 51;

    private static final int HOST_NAME = 0;
    /** Maximum length of a DNS name (RFC 1035, 2.3.4), including a trailing dot. */
    private static final int MAX_NAME_BYTES = 254;

    private final byte[] bytes;
    private int at;
    private @Nullable String serverName;
    private List<String> protocols = List.of();
    private List<Integer> signatureSchemes = List.of();
    private List<Integer> groups = List.of();
    private boolean version13;
    private int seen;

    private ClientHelloParser(byte[] bytes, int from) {
        this.bytes = bytes;
        this.at = from;
    }

    /**
     * Signals a malformed ClientHello within this parser. It omits the costly stack trace, because any client can
     * trigger it.
     */
    private static final class Malformed extends Exception {
        private static final long serialVersionUID = 1;

        Malformed() {
            super(null, null, false, false);
        }
    }

    /**
     * Parses a ClientHello.
     *
     * @param message the bytes to parse; no other data may follow the ClientHello
     * @param from the index of the first byte after the type and length fields
     * @return the parsed message, or null if it is malformed or one of its lists is too long
     */
    static @Nullable ClientHello parse(byte[] message, int from) {
        try {
            return new ClientHelloParser(message, from).parseMessage();
        } catch (Malformed e) {
            return null;
        }
    }

    private ClientHello parseMessage() throws Malformed {
        int end = bytes.length;
        // Skip the legacy version field. TLS 1.3 is negotiated through an extension.
        number(2, end);
        skip(RANDOM_BYTES, end);
        int sessionId = number(1, end);
        if (sessionId > MAX_SESSION_ID_BYTES) {
            throw new Malformed();
        }
        skip(sessionId, end);
        List<Integer> suites = numbers(part(2, end));
        int methods = part(1, end);
        if (methods == at) {
            throw new Malformed();
        }
        at = methods;
        if (at < end) {
            // Parse the extensions, if any. Clients that predate RFC 3546 send none.
            int extensions = part(2, end);
            if (extensions != end) {
                throw new Malformed();
            }
            for (int count = 1; at < end; count++) {
                checkCount(count);
                int type = number(2, end);
                int extensionEnd = part(2, end);
                parseExtension(type, extensionEnd);
                at = extensionEnd;
            }
        }
        return new ClientHello(serverName, protocols, version13, suites, signatureSchemes, groups);
    }

    private void parseExtension(int type, int end) throws Malformed {
        switch (type) {
            case SERVER_NAME -> {
                requireOnce(1);
                serverName = serverName(end);
            }
            case SUPPORTED_GROUPS -> {
                requireOnce(2);
                groups = numbers(whole(2, end));
            }
            case SIGNATURE_ALGORITHMS -> {
                requireOnce(4);
                signatureSchemes = numbers(whole(2, end));
            }
            case APPLICATION_PROTOCOLS -> {
                requireOnce(8);
                protocols = parseProtocols(whole(2, end));
            }
            case SUPPORTED_VERSIONS -> {
                requireOnce(16);
                version13 = numbers(whole(1, end)).contains(TLS13);
            }
            case CERTIFICATE_SIGNATURE_ALGORITHMS -> numbers(whole(2, end));
            case CERTIFICATE_AUTHORITIES -> skipEntries(0, 2, 0, whole(2, end));
            case KEY_SHARE -> skipEntries(Short.BYTES, 2, 0, whole(2, end));
            case PRE_SHARED_KEY -> {
                // Identities with their ages, and then their binders.
                skipEntries(0, 2, Integer.BYTES, part(2, end));
                skipEntries(0, 1, 0, whole(2, end));
            }
            default -> {}
        }
    }

    /** Counts a list that only the TLS library reads. Each entry has a length-prefixed field between two fixed parts. */
    private void skipEntries(int bytesBefore, int lengthBytes, int bytesAfter, int end) throws Malformed {
        for (int count = 1; at < end; count++) {
            checkCount(count);
            skip(bytesBefore, end);
            at = part(lengthBytes, end);
            skip(bytesAfter, end);
        }
    }

    private static void checkCount(int entries) throws Malformed {
        if (entries > MAX_ENTRIES) {
            throw new Malformed();
        }
    }

    private void requireOnce(int bit) throws Malformed {
        if ((seen & bit) != 0) {
            throw new Malformed();
        }
        seen |= bit;
    }

    /** Parses the SNI extension, which must contain exactly one host name (RFC 6066, 3). */
    private @Nullable String serverName(int end) throws Malformed {
        int list = whole(2, end);
        if (number(1, list) != HOST_NAME) {
            throw new Malformed();
        }
        int name = part(2, list);
        if (name != list || name == at) {
            throw new Malformed();
        }
        return hostName(new String(bytes, at, name - at, StandardCharsets.ISO_8859_1));
    }

    static @Nullable String hostName(String named) {
        if (named.length() > MAX_NAME_BYTES) {
            return null;
        }
        String name = named.endsWith(".") ? named.substring(0, named.length() - 1) : named;
        boolean letters = false;
        char before = '.';
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            boolean letter = c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '-' || c == '_';
            if (!letter && !(c >= '0' && c <= '9') && !(c == '.' && before != '.')) {
                return null;
            }
            letters |= letter;
            before = c;
        }
        // Reject a name that has only digits and dots, such as an IP address. No top-level domain is numeric.
        return letters && before != '.' ? name.toLowerCase(Locale.ROOT) : null;
    }

    private List<String> parseProtocols(int end) throws Malformed {
        List<String> names = new ArrayList<>();
        while (at < end) {
            int name = part(1, end);
            if (name == at) {
                throw new Malformed();
            }
            names.add(new String(bytes, at, name - at, StandardCharsets.ISO_8859_1));
            checkCount(names.size());
            at = name;
        }
        if (names.isEmpty()) {
            throw new Malformed();
        }
        return List.copyOf(names);
    }

    /** Reads a non-empty list of two-byte numbers that extends to {@code end}. */
    private List<Integer> numbers(int end) throws Malformed {
        if (at == end || (end - at) % 2 != 0 || (end - at) / 2 > MAX_CODES) {
            throw new Malformed();
        }
        List<Integer> list = new ArrayList<>((end - at) / 2);
        while (at < end) {
            list.add(number(2, end));
        }
        return List.copyOf(list);
    }

    /** Reads a length prefix and checks that the data it describes ends exactly at {@code end}. */
    private int whole(int lengthBytes, int end) throws Malformed {
        if (part(lengthBytes, end) != end) {
            throw new Malformed();
        }
        return end;
    }

    /** Reads a length prefix and returns the end index of the data that follows it. */
    private int part(int lengthBytes, int end) throws Malformed {
        int length = number(lengthBytes, end);
        if (length > end - at) {
            throw new Malformed();
        }
        return at + length;
    }

    private int number(int count, int end) throws Malformed {
        if (end - at < count) {
            throw new Malformed();
        }
        int value = 0;
        for (int i = 0; i < count; i++) {
            value = value << 8 | bytes[at++] & 0xff;
        }
        return value;
    }

    private void skip(int count, int end) throws Malformed {
        if (end - at < count) {
            throw new Malformed();
        }
        at += count;
    }
}
