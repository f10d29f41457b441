package io.scrimplb.membership.trust;

import io.scrimplb.seed.Seed;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a new machine needs to enroll: where the load balancers are, how to recognise them, and a key that they know. What it allows, until
 * when, and whether it was used is known only to the load balancers. {@link #toString()} does not show it. Immutable.
 *
 * <p>The text is {@code scrimp-invite-}, followed by this in {@link CheckedBase64}: a version byte, 128 random bits from which the key is
 * derived, the point of the authority's public key, and the addresses in UTF-8 with commas between.
 */
public final class Invitation {
    /** Most addresses in one invitation. */
    public static final int MAX_ADDRESSES = 8;

    private static final String PREFIX = "scrimp-invite-";
    private static final byte VERSION = 1;
    private static final int SEED_BYTES = 16;
    private static final int ADDRESSES_AT = 1 + SEED_BYTES + P256.POINT_BYTES;
    private static final int MAX_CHARS = 4_000;

    private final String text;
    private final MachineKey key;
    private final ClusterAuthority authority;
    private final List<Seed> addresses;

    private Invitation(String text, byte[] seed, ClusterAuthority authority, List<Seed> addresses) {
        this.text = text;
        this.key = new MachineKey(
                P256.derive(Hkdf.derive("scrimp-lb invitation v1", seed, "P-256 scalar", P256.SCALAR_SEED_BYTES)));
        this.authority = authority;
        this.addresses = List.copyOf(addresses);
    }

    /** @param addresses of load balancers, at least one; those after the first {@value #MAX_ADDRESSES} are left out */
    public static Invitation create(ClusterSecret secret, List<Seed> addresses) {
        List<Seed> first = addresses.stream().limit(MAX_ADDRESSES).toList();
        byte[] seed = new byte[SEED_BYTES];
        new SecureRandom().nextBytes(seed);
        byte[] list = first.stream()
                .map(Seed::hostPort)
                .collect(Collectors.joining(","))
                .getBytes(StandardCharsets.UTF_8);
        byte[] payload = ByteBuffer.allocate(ADDRESSES_AT + list.length)
                .put(VERSION)
                .put(seed)
                .put(P256.point(secret.authority().key()))
                .put(list)
                .array();
        return new Invitation(PREFIX + CheckedBase64.encode(payload), seed, secret.authority(), first);
    }

    /** Whether a text begins as an invitation does. */
    public static boolean isMeant(String text) {
        return text.strip().startsWith(PREFIX);
    }

    /**
     * Parses an invitation from an untrusted source. Ignores white space in it.
     *
     * @throws SecretException if the text is none, or has a typing error. The message starts with {@code invitation:}
     */
    public static Invitation parse(String text) throws SecretException {
        if (!isMeant(text) || text.length() > MAX_CHARS) {
            throw refused("it is not an invitation; invitations from 'scrimp invite' begin with " + PREFIX);
        }
        String dense = text.replaceAll("\\s+", "");
        ByteBuffer payload = ByteBuffer.wrap(
                CheckedBase64.decode(dense.substring(PREFIX.length()))
                        .filter(bytes -> bytes.length > ADDRESSES_AT)
                        .orElseThrow(
                                () -> refused(
                                        "a part of the invitation is missing or wrong; copy the whole line that 'scrimp invite' printed")));
        if (payload.get() != VERSION) {
            throw refused("it was created by another version of Scrimp LB; upgrade the older of the two machines");
        }
        try {
            byte[] seed = CheckedBase64.take(payload, SEED_BYTES);
            var authority = ClusterAuthority.of(P256.publicKey(CheckedBase64.take(payload, P256.POINT_BYTES)));
            List<Seed> addresses = Stream.of(
                            StandardCharsets.UTF_8.decode(payload).toString().split(",", -1))
                    .map(address -> Seed.parse(address, Seed.DEFAULT_PORT))
                    .toList();
            return new Invitation(dense, seed, authority, addresses);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw refused("it is not a valid invitation from 'scrimp invite'");
        }
    }

    /** By which the load balancers know it. No secret. */
    public String id() {
        return key.id();
    }

    public List<Seed> addresses() {
        return addresses;
    }

    public EnrollmentClient enrollmentClient() {
        return key.enrollmentClient(authority);
    }

    /** The invitation as text. Only for the person who asked for it. */
    public String reveal() {
        return text;
    }

    @Override
    public String toString() {
        return "Invitation[masked]";
    }

    private static SecretException refused(String why) {
        return new SecretException("invitation", why);
    }
}
