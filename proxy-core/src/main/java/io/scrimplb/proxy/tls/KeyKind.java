package io.scrimplb.proxy.tls;

import java.security.PrivateKey;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The type of a certificate's key, used to decide whether a client supports the certificate.
 *
 * <p>Every client needs a matching signature scheme (RFC 8446, 4.2.3). In TLS 1.2, the cipher suite and any elliptic
 * curve must match too (RFC 8422, 5.1.1 and 5.3).
 *
 * @param curve true for an elliptic curve key, false for RSA
 * @param schemes the TLS 1.3 signature schemes that work with this key
 * @param group the curve's ID in the "supported groups" extension; 0 for RSA
 */
record KeyKind(boolean curve, List<Integer> schemes, int group) {
    private static final KeyKind P256 = new KeyKind(true, List.of(0x0403), 23);
    private static final KeyKind P384 = new KeyKind(true, List.of(0x0503), 24);
    private static final KeyKind P521 = new KeyKind(true, List.of(0x0603), 25);

    /** An RSA key. Its TLS 1.3 signature schemes are RSASSA-PSS with SHA-256, SHA-384 and SHA-512. */
    private static final KeyKind RSA = new KeyKind(false, List.of(0x0804, 0x0805, 0x0806), 0);

    private static final List<Integer> ECDSA_SCHEMES = List.of(0x0403, 0x0503, 0x0603);
    private static final List<Integer> RSA_SCHEMES = List.of(0x0804, 0x0805, 0x0806, 0x0401, 0x0501, 0x0601);

    /** The signature schemes of all supported key types. */
    static final List<Integer> ALL_SCHEMES =
            Stream.of(ECDSA_SCHEMES, RSA_SCHEMES).flatMap(List::stream).toList();

    /** Returns the type of a key, or null if it is neither RSA nor on a supported elliptic curve. */
    static @Nullable KeyKind of(PrivateKey key) {
        if (key instanceof RSAKey) {
            return RSA;
        }
        if (!(key instanceof ECKey elliptic)) {
            return null;
        }
        return switch (elliptic.getParams().getCurve().getField().getFieldSize()) {
            case 256 -> P256;
            case 384 -> P384;
            case 521 -> P521;
            default -> null;
        };
    }

    boolean suits(ClientHello hello) {
        if (hello.version13()) {
            return !Collections.disjoint(schemes, hello.signatureSchemes());
        }
        // Treat a missing list of signature schemes or groups as no restriction (RFC 5246, 7.4.1.4.1; RFC 8422, 4).
        boolean signs = hello.signatureSchemes().isEmpty()
                || !Collections.disjoint(curve ? ECDSA_SCHEMES : RSA_SCHEMES, hello.signatureSchemes());
        boolean known = !curve || hello.groups().isEmpty() || hello.groups().contains(group);
        return signs
                && known
                && !Collections.disjoint(
                        curve ? TlsParameters.ECDSA_SUITES : TlsParameters.RSA_SUITES, hello.cipherSuites());
    }
}
