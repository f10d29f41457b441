package io.scrimplb.proxy.spec;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks the certificates of a spec and reads their names. */
public final class CertificateValidator {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    private static final int MAX_NAME_LENGTH = 253;
    /**
     * Matches a host name. A wildcard may only replace the entire first label, and must be followed by another label
     * (RFC 6125, 6.4.3).
     */
    private static final Pattern NAME = Pattern.compile(
            "(\\*\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?|[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*");

    private static final Pattern COMMON_NAME = Pattern.compile("(?:^|,)CN=([^,+\"\\\\]+)", Pattern.CASE_INSENSITIVE);

    private CertificateValidator() {}

    /**
     * Returns why a certificate cannot be used, or null if it can. This is relatively slow, because it makes a test
     * signature to check that the private key matches.
     */
    public static @Nullable String fault(CertificateSpec certificate) {
        if (certificate.chain().isEmpty()) {
            return "the chain is empty";
        }
        PrivateKey key = certificate.key();
        String signature = switch (key.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> "";
        };
        if (signature.isEmpty()) {
            return "the key must be RSA or EC, not " + key.getAlgorithm();
        }
        if (key.getEncoded() == null) {
            return "the key cannot be exported from its key store";
        }
        return fits(certificate.chain().get(0), key, signature)
                ? null
                : "the key does not match the first certificate in the chain";
    }

    /** Returns whether the private key matches the certificate. */
    private static boolean fits(X509Certificate leaf, PrivateKey key, String algorithm) {
        try {
            byte[] probe = leaf.getSerialNumber().toByteArray();
            Signature signer = Signature.getInstance(algorithm);
            signer.initSign(key);
            signer.update(probe);
            byte[] signed = signer.sign();
            Signature verifier = Signature.getInstance(algorithm);
            // Pass the public key rather than the certificate. Given a certificate, Java would also enforce its key
            // usage extension, which has no bearing on whether the two keys match.
            verifier.initVerify(leaf.getPublicKey());
            verifier.update(probe);
            return verifier.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /**
     * Returns a certificate's host names in lower case. These are its subject alternative names or, for very old
     * certificates without any, its common name. Invalid names are skipped.
     */
    public static Set<String> names(X509Certificate leaf) {
        Set<String> names = new LinkedHashSet<>();
        Collection<List<?>> alternatives = null;
        try {
            alternatives = leaf.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            // The common name may be used only if a certificate has no subject alternative names. This one has some,
            // although they are malformed, so it matches no host.
            return names;
        }
        if (alternatives == null) {
            Matcher common = COMMON_NAME.matcher(leaf.getSubjectX500Principal().getName());
            if (common.find()) {
                add(common.group(1), names);
            }
            return names;
        }
        for (List<?> alternative : alternatives) {
            if (Integer.valueOf(DNS_NAME).equals(alternative.get(0))) {
                add(String.valueOf(alternative.get(1)), names);
            }
        }
        return names;
    }

    /** Returns the IP addresses among a certificate's subject alternative names. */
    public static Set<InetAddress> addresses(X509Certificate leaf) {
        Set<InetAddress> addresses = new LinkedHashSet<>();
        try {
            Collection<List<?>> alternatives = leaf.getSubjectAlternativeNames();
            for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
                if (Integer.valueOf(IP_ADDRESS).equals(alternative.get(0))) {
                    // The address is a literal, so this does no DNS lookup.
                    addresses.add(InetAddress.getByName(String.valueOf(alternative.get(1))));
                }
            }
        } catch (CertificateParsingException | UnknownHostException e) {
            return Set.of();
        }
        return addresses;
    }

    private static void add(String name, Set<String> names) {
        String lower = name.toLowerCase(Locale.ROOT);
        if (isName(lower)) {
            names.add(lower);
        }
    }

    private static boolean isName(String name) {
        return name.length() <= MAX_NAME_LENGTH && NAME.matcher(name).matches();
    }

    /**
     * Validates the host name of a TLS-ALPN challenge, which must not be a wildcard. Returns an error message, or null
     * if the name is valid.
     */
    public static @Nullable String challengeFault(String host) {
        return !isName(host) || host.startsWith("*") ? "the host is not a valid host name" : null;
    }
}
