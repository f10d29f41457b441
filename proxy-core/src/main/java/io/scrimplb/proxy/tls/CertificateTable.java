package io.scrimplb.proxy.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects the server certificate for a client. The table is immutable. Its certificates may be released once they are
 * no longer configured; see {@link ServerCertificate}.
 *
 * <p>For {@code www.example.com}, the table tries that name, then {@code *.example.com} (RFC 6125, 6.4.3), and then the
 * default. The default is the first configured certificate. Certificates that the client does not support are skipped.
 * A better {@link ServerCertificate.Standing} outweighs both an exact name and the type of key. It is judged at each
 * handshake, so a certificate makes way at the moment when it expires.
 *
 * <p>A client that connects to an IP address sends no name (RFC 6066, 3), so it gets the certificate for the local
 * address of the connection. Behind NAT, the local address is not the address that the client used. The table therefore
 * falls back to the first certificate that has an address of the same family and no host name, and then to the default.
 *
 * <p>EC certificates are preferred to RSA, because they need a tenth of the CPU time.
 */
public final class CertificateTable {
    /** The certificates available for one host name: those with elliptic curve keys first, and otherwise as added. */
    private record Choice(List<ServerCertificate> candidates) {
        Choice with(ServerCertificate further) {
            List<ServerCertificate> all = new ArrayList<>(candidates);
            all.add(further);
            all.sort(Comparator.comparing(certificate -> !certificate.isCurve()));
            return new Choice(all);
        }

        @Nullable
        ServerCertificate suiting(ClientHello hello, long nowMillis) {
            ServerCertificate best = null;
            for (ServerCertificate candidate : candidates) {
                if (candidate.suits(hello)) {
                    best = better(best, candidate, nowMillis);
                }
            }
            return best;
        }
    }

    private static final Choice NONE = new Choice(List.of());

    /** A table without certificates, which rejects every handshake. */
    public static final CertificateTable EMPTY = new CertificateTable(List.of(), Map.of(), Map.of(), true);

    private final Map<String, Choice> exact = new HashMap<>();

    /** Wildcard certificates, keyed by the name without the leading {@code *.} prefix. */
    private final Map<String, Choice> wildcards = new HashMap<>();

    /** The wildcards that issue certificates on demand. They serve hosts at any depth. */
    private final List<ServerCertificate> issuing = new ArrayList<>();

    private final Map<InetAddress, Choice> byAddress = new HashMap<>();

    /** The certificates for clients that arrive through NAT, keyed by the length of an address in bytes. */
    private final Map<Integer, Choice> byFamily = new HashMap<>();

    private final Choice byDefault;
    private final @Nullable ServerCertificate first;
    private final Map<String, ServerCertificate> challenges;
    private final Map<String, String> tokens;
    private final boolean http2;

    /**
     * @param certificates the server certificates, of which the first is the default
     * @param challenges the certificates for ACME TLS-ALPN challenges, by host
     * @param tokens the response bodies for ACME HTTP challenges, by token
     */
    CertificateTable(
            List<ServerCertificate> certificates,
            Map<String, ServerCertificate> challenges,
            Map<String, String> tokens,
            boolean http2) {
        this.http2 = http2;
        Choice fallback = NONE;
        for (ServerCertificate certificate : certificates) {
            if (certificate.spec().issuer().isPresent()) {
                issuing.add(certificate);
            }
            for (InetAddress address : certificate.addresses()) {
                byAddress.put(address, byAddress.getOrDefault(address, NONE).with(certificate));
                if (certificate.names().isEmpty()) {
                    int family = address.getAddress().length;
                    byFamily.put(family, byFamily.getOrDefault(family, NONE).with(certificate));
                }
            }
            for (String name : certificate.names()) {
                if (name.startsWith("*.")) {
                    wildcards.merge(name.substring(2), NONE.with(certificate), (old, added) -> old.with(certificate));
                } else {
                    exact.merge(name, NONE.with(certificate), (old, added) -> old.with(certificate));
                }
            }
        }
        first = certificates.isEmpty() ? null : certificates.get(0);
        for (ServerCertificate certificate : certificates) {
            // Clients that ask for an unknown host get the first site's certificate. That site may have both an EC and
            // an RSA certificate, so collect those that reveal no further name.
            List<String> names = List.copyOf(certificate.names());
            if (certificate == first
                    || (!names.isEmpty() && certificates.get(0).names().containsAll(names))) {
                fallback = fallback.with(certificate);
            }
        }
        this.byDefault = fallback;
        this.challenges = Map.copyOf(challenges);
        this.tokens = Map.copyOf(tokens);
    }

    /**
     * Returns the best certificate for a client, or null if the table is empty. If none is suitable, returns the first
     * certificate to let the handshake fail with a proper alert.
     *
     * @param local the address to which the client connected, or null if it is unknown
     */
    public @Nullable ServerCertificate find(ClientHello hello, @Nullable InetAddress local) {
        long now = System.currentTimeMillis();
        String name = hello.serverName();
        if (name != null) {
            int dot = name.indexOf('.');
            Choice covering = dot < 0 ? NONE : wildcards.getOrDefault(name.substring(dot + 1), NONE);
            ServerCertificate found =
                    better(exact.getOrDefault(name, NONE).suiting(hello, now), covering.suiting(hello, now), now);
            if (found != null) {
                return found;
            }
            for (ServerCertificate wildcard : issuing) {
                if (wildcard.onDemand(name) != null && wildcard.suits(hello)) {
                    return wildcard;
                }
            }
        } else if (local != null) {
            Choice translated = byFamily.getOrDefault(local.getAddress().length, NONE);
            ServerCertificate found = byAddress.getOrDefault(local, translated).suiting(hello, now);
            if (found != null) {
                return found;
            }
        }
        ServerCertificate found = byDefault.suiting(hello, now);
        return found == null ? first : found;
    }

    /** Returns the certificate with the better standing, or {@code earlier} in a tie. */
    private static @Nullable ServerCertificate better(
            @Nullable ServerCertificate earlier, @Nullable ServerCertificate later, long nowMillis) {
        if (earlier == null || later == null) {
            return earlier == null ? later : earlier;
        }
        return later.standing(nowMillis).compareTo(earlier.standing(nowMillis)) < 0 ? later : earlier;
    }

    /** Returns the certificate that a browser gets for a host name or IP address, or null if the table is empty. */
    public @Nullable ServerCertificate findForBrowser(String host) {
        return find(ClientHello.ofBrowser(host), NetUtil.createInetAddressFromIpAddressString(host));
    }

    /** Returns the TLS-ALPN challenge certificate for a host, or null if there is none. */
    public @Nullable ServerCertificate challenge(@Nullable String host) {
        return host == null ? null : challenges.get(host);
    }

    /**
     * Returns the response body for the ACME HTTP challenge with this token (RFC 8555, 8.3), or null if there is no
     * such challenge.
     */
    public @Nullable String challengeContent(String token) {
        return tokens.get(token);
    }

    /** Returns whether any ACME challenge, HTTP or TLS-ALPN, is pending. */
    public boolean hasChallenges() {
        return challengesHttp() || !challenges.isEmpty();
    }

    /** Returns whether any ACME HTTP challenge is pending. */
    public boolean challengesHttp() {
        return !tokens.isEmpty();
    }

    /** Returns whether HTTP/2 is offered to clients in the TLS handshake. */
    public boolean http2() {
        return http2;
    }
}
