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
 * Lets a new machine enroll in the cluster. The permissions, expiry and usage state are stored on the load balancers,
 * not in the invitation. Immutable. The {@link #toString()} method does not reveal the invitation.
 *
 * <p>The text form is {@code scrimp-invite-} followed by these fields in {@link CheckedBase64}:
 *
 * <ol>
 * <li>A version byte.
 * <li>A 128-bit random seed for the authentication key.
 * <li>The CA's public key, for verifying the load balancers.
 * <li>The load balancers' addresses, as comma-separated UTF-8 text.
 * </ol>
 */
public final class Invitation {
    /** Maximum number of addresses in an invitation. */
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

    /**
     * Creates an invitation with a new random key.
     *
     * @param addresses one or more load balancer addresses; only the first {@value #MAX_ADDRESSES} are used
     */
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

    /** Returns whether the text starts with the invitation prefix. */
    public static boolean hasPrefix(String text) {
        return text.strip().startsWith(PREFIX);
    }

    /**
     * Parses an invitation from an untrusted source, ignoring white space.
     *
     * @throws SecretException if the text is not an invitation or has a typing error. The message starts with {@code
     *     invitation:}
     */
    public static Invitation parse(String text) throws SecretException {
        if (!hasPrefix(text) || text.length() > MAX_CHARS) {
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

    /** Returns the id under which the load balancers store this invitation. The id is not secret. */
    public String id() {
        return key.id();
    }

    /** Returns whether this invitation was created by a load balancer that was using the given secret. */
    public boolean wasCreatedWith(ClusterSecret secret) {
        return authority.key().equals(secret.authority().key());
    }

    public List<Seed> addresses() {
        return addresses;
    }

    public EnrollmentClient enrollmentClient() {
        return key.enrollmentClient(authority);
    }

    /** Returns the invitation in plain text. It must be shown only to the user who requested it. */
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
