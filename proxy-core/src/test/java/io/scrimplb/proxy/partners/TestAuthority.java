package io.scrimplb.proxy.partners;

import io.scrimplb.proxy.spec.CertificateSpec;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v1CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/** A certificate authority for tests, with clients that trust it. */
public final class TestAuthority {
    /** Two primes for a key of 2,048 bits. A search for random ones takes up to several seconds. */
    private static final BigInteger RSA_P =
            BigInteger.valueOf(3).shiftLeft(1022).add(BigInteger.valueOf(1037));

    private static final BigInteger RSA_Q =
            BigInteger.valueOf(7).shiftLeft(1021).add(BigInteger.valueOf(309));

    /** For all tests that need no authority of their own. */
    public static final TestAuthority SHARED = new TestAuthority();

    private final KeyPair keys = generate("EC", "secp256r1");
    private final X509Certificate certificate = sign("Test Authority", keys, List.of(), true);

    public X509Certificate certificate() {
        return certificate;
    }

    /** A P-256 certificate for these names and IP addresses. */
    public CertificateSpec ec(String... names) {
        return spec(generate("EC", "secp256r1"), names);
    }

    public CertificateSpec ec384(String... names) {
        return spec(generate("EC", "secp384r1"), names);
    }

    /** @param type {@code Ed25519}, or the name of a curve such as {@code secp521r1} */
    public CertificateSpec withKey(String type, String... names) throws GeneralSecurityException {
        return spec(
                type.equals("Ed25519") ? KeyPairGenerator.getInstance(type).generateKeyPair() : generate("EC", type),
                names);
    }

    /** All of these certificates have the same key. */
    public CertificateSpec rsa(String... names) {
        BigInteger modulus = RSA_P.multiply(RSA_Q);
        BigInteger exponent = RSAKeyGenParameterSpec.F4;
        BigInteger belowP = RSA_P.subtract(BigInteger.ONE);
        BigInteger belowQ = RSA_Q.subtract(BigInteger.ONE);
        BigInteger secret = exponent.modInverse(belowP.multiply(belowQ));
        var key = new RSAPrivateCrtKeySpec(
                modulus,
                exponent,
                secret,
                RSA_P,
                RSA_Q,
                secret.mod(belowP),
                secret.mod(belowQ),
                RSA_Q.modInverse(RSA_P));
        try {
            KeyFactory factory = KeyFactory.getInstance("RSA");
            PublicKey shown = factory.generatePublic(new RSAPublicKeySpec(modulus, exponent));
            return spec(new KeyPair(shown, factory.generatePrivate(key)), names);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A certificate with only a common name, without alternative names. */
    public CertificateSpec commonName(String name) {
        KeyPair pair = generate("EC", "secp256r1");
        return new CertificateSpec(name, List.of(sign(name, pair, List.of(), false)), pair.getPrivate());
    }

    /** A certificate whose last day is over. */
    public CertificateSpec expired(String name) {
        KeyPair pair = generate("EC", "secp256r1");
        Instant issued = Instant.now().minus(Duration.ofDays(31));
        return new CertificateSpec(name, List.of(sign(name, pair, List.of(), false, issued)), pair.getPrivate());
    }

    /** A P-256 certificate for a host name, which is valid for 30 days from a time. */
    public CertificateSpec validFrom(Instant start, String name) {
        KeyPair pair = generate("EC", "secp256r1");
        List<GeneralName> names = List.of(new GeneralName(GeneralName.dNSName, name));
        return new CertificateSpec(name, List.of(sign(name, pair, names, false, start)), pair.getPrivate());
    }

    private CertificateSpec spec(KeyPair pair, String... names) {
        GeneralName[] alternatives = new GeneralName[names.length];
        for (int i = 0; i < names.length; i++) {
            boolean address = names[i].matches("[0-9.]+|.*:.*");
            alternatives[i] = new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, names[i]);
        }

        X509Certificate leaf = sign(names.length == 0 ? "nobody" : names[0], pair, List.of(alternatives), false);
        return new CertificateSpec(String.join(",", names), List.of(leaf, certificate), pair.getPrivate());
    }

    private X509Certificate sign(String subject, KeyPair pair, List<GeneralName> names, boolean authority) {
        return sign(subject, pair, names, authority, Instant.now());
    }

    private X509Certificate sign(
            String subject, KeyPair pair, List<GeneralName> names, boolean authority, Instant now) {
        return sign("Test Authority", keys.getPrivate(), subject, pair.getPublic(), names, authority, now);
    }

    /**
     * Makes a certificate that is valid for 30 days from a time.
     *
     * @param signer an EC key
     * @param names the alternative names; null for version 1, which has no extensions
     */
    public static X509Certificate sign(
            String issuer,
            PrivateKey signer,
            String subject,
            PublicKey key,
            List<GeneralName> names,
            boolean authority,
            Instant now) {
        try {
            BigInteger serial = new BigInteger(100, new SecureRandom()).add(BigInteger.ONE);
            Date from = Date.from(now.minus(Duration.ofHours(1)));
            Date until = Date.from(now.plus(Duration.ofDays(30)));
            ContentSigner signature = new JcaContentSignerBuilder("SHA256withECDSA").build(signer);
            var converter = new JcaX509CertificateConverter();
            if (names == null) {
                return converter.getCertificate(
                        new JcaX509v1CertificateBuilder(name(issuer), serial, from, until, name(subject), key)
                                .build(signature));
            }
            var builder = new JcaX509v3CertificateBuilder(name(issuer), serial, from, until, name(subject), key);
            if (authority) {
                builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
            }
            if (!names.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
            }
            return converter.getCertificate(builder.build(signature));
        } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static X500Name name(String common) {
        return new X500Name(new RDN[] {new RDN(BCStyle.CN, new DERUTF8String(common))});
    }

    public static KeyPair generate(String algorithm, String curve) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            generator.initialize(new ECGenParameterSpec(curve));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** For a client that trusts this authority. */
    public SSLContext client() {
        return context(null);
    }

    /** For a server with this certificate. */
    public SSLContext server(CertificateSpec shown) {
        return context(shown);
    }

    private SSLContext context(CertificateSpec shown) {
        try {
            // PKCS12 would stretch the empty password, twice for each key.
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setCertificateEntry("authority", certificate);
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            if (shown != null) {
                store.setKeyEntry("own", shown.key(), new char[0], shown.chain().toArray(X509Certificate[]::new));
            }
            own.init(store, new char[0]);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(shown == null ? null : own.getKeyManagers(), trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | java.io.IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The certificate in PEM form. */
    public static String pem(X509Certificate certificate) {
        try {
            return pem("CERTIFICATE", certificate.getEncoded());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public static String pem(PrivateKey key) {
        return pem("PRIVATE KEY", key.getEncoded());
    }

    private static String pem(String type, byte[] bytes) {
        var text = new StringWriter();
        try (var writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(type, bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }
}
