package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.ResponseHead;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Generates {@code Sec-WebSocket-Key} and verifies {@code Sec-WebSocket-Accept} (RFC 6455, 4.1 and 4.2.2). HTTP/2
 * clients do not use these headers, so the proxy handles them when the endpoint uses HTTP/1.1. The key need not be
 * secret.
 */
final class WebSocketKey {
    static final String ACCEPT_FIELD = "sec-websocket-accept";

    private static final String GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    private static final int RANDOM_BYTES = 16;

    private WebSocketKey() {}

    /** Generates a {@code Sec-WebSocket-Key} value. */
    static byte[] next() {
        byte[] random = new byte[RANDOM_BYTES];
        ThreadLocalRandom.current().nextBytes(random);
        return Base64.getEncoder().encode(random);
    }

    /** Returns whether the response has exactly one {@code Sec-WebSocket-Accept} header, and it matches the key. */
    static boolean accepted(byte[] key, ResponseHead head) {
        byte[] wanted = accept(key);
        HeaderLines lines = head.lines;
        int found = 0;
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(head.bytes, lines.nameStart[i], lines.nameEnd[i], ACCEPT_FIELD)) {
                int from = lines.valueStart[i];
                int to = lines.valueEnd[i];
                found += Arrays.equals(head.bytes, from, to, wanted, 0, wanted.length) ? 1 : 2;
            }
        }
        return found == 1;
    }

    static byte[] accept(byte[] key) {
        try {
            MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
            sha1.update(key);
            sha1.update(GUID.getBytes(US_ASCII));
            return Base64.getEncoder().encode(sha1.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
