package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.OpenSslSessionTicketKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The keys that encrypt TLS session tickets. Callers must hold the {@code ProxyServer} lock.
 *
 * <p>All certificates and event loops share the keys, so a session can be resumed anywhere in the proxy. The keys are
 * never written to disk. Regular rotation limits the damage from a stolen key.
 */
final class TicketKeys {
    /**
     * How long a key is used to encrypt new session tickets. After that, the key is kept for two more rotations, so
     * that the tickets already issued can still be decrypted.
     */
    static final Duration ROTATION = Duration.ofHours(12);

    private static final int KEPT = 3;

    private static final int BYTES = OpenSslSessionTicketKey.TICKET_KEY_SIZE;

    private final SecureRandom random = new SecureRandom();
    /** Each key consists of a name, an HMAC key and an AES key, in that order. */
    private List<byte[]> keys = List.of(fresh());

    /** Returns the keys. The first is used for encryption, and all are used for decryption. */
    OpenSslSessionTicketKey[] keys() {
        return keys.stream().map(TicketKeys::parse).toArray(OpenSslSessionTicketKey[]::new);
    }

    /** Adds a new key and drops the oldest. */
    void rotate() {
        add(keys);
    }

    /** Returns copies of the keys for handover to another process. */
    List<byte[]> export() {
        return keys.stream().map(byte[]::clone).toList();
    }

    /**
     * Adopts another process's keys, so that its tickets can still be decrypted. Keys of the wrong size are ignored.
     *
     * <p>New tickets are encrypted with a fresh key. Otherwise, frequent restarts would keep postponing the rotation,
     * and one key could stay in use forever.
     */
    void inherit(List<byte[]> others) {
        add(others.stream()
                .filter(key -> key.length == BYTES)
                .map(byte[]::clone)
                .toList());
    }

    private void add(List<byte[]> older) {
        List<byte[]> next = new ArrayList<>();
        next.add(fresh());
        next.addAll(older.subList(0, Math.min(KEPT - 1, older.size())));
        keys = List.copyOf(next);
    }

    private byte[] fresh() {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return bytes;
    }

    private static OpenSslSessionTicketKey parse(byte[] key) {
        int hmac = OpenSslSessionTicketKey.NAME_SIZE;
        int aes = hmac + OpenSslSessionTicketKey.HMAC_KEY_SIZE;
        return new OpenSslSessionTicketKey(
                Arrays.copyOf(key, hmac), Arrays.copyOfRange(key, hmac, aes), Arrays.copyOfRange(key, aes, BYTES));
    }
}
