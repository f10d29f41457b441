package io.scrimplb.app.main.cli;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Makes all TLS clients in this process trust the operating system's CAs instead of the Java runtime's own list. The
 * runtime in the release archive needs this, because no package manager updates its list. The JDK still validates the
 * certificates, and a client that is configured with its own CAs is not affected.
 */
public final class SystemTrust extends Provider {
    /** The system property in which the launcher names the PEM file with the system's CAs. */
    static final String BUNDLE = "scrimp.ca-bundle";

    private static final String NAME = "SystemTrust";
    private static final long serialVersionUID = 1;

    /** Called by the JDK. */
    public SystemTrust() {
        super(NAME, "1", "Trusts the CAs of the operating system");
        put("TrustManagerFactory." + NAME, Factory.class.getName());
    }

    /** Registers this provider. Must be called before any cryptography is used. */
    static void install() {
        // Security.addProvider would load all other providers, which slows down every command.
        int position = 1;
        while (Security.getProperty("security.provider." + position) != null) {
            position++;
        }
        Security.setProperty("security.provider." + position, SystemTrust.class.getName());
        Security.setProperty("ssl.TrustManagerFactory.algorithm", NAME);
    }

    /** The JDK's factory, with different default CAs. */
    public static final class Factory extends TrustManagerFactorySpi {
        private final TrustManagerFactory standard;

        public Factory() throws NoSuchAlgorithmException {
            standard = TrustManagerFactory.getInstance("PKIX");
        }

        @Override
        protected void engineInit(@Nullable KeyStore store) throws KeyStoreException {
            Path bundle = Path.of(System.getProperty(BUNDLE));
            try {
                standard.init(store == null ? read(bundle) : store);
            } catch (IOException | GeneralSecurityException e) {
                throw new KeyStoreException("cannot read the system's CAs from " + bundle, e);
            }
        }

        @Override
        protected void engineInit(ManagerFactoryParameters parameters) throws InvalidAlgorithmParameterException {
            standard.init(parameters);
        }

        @Override
        protected TrustManager[] engineGetTrustManagers() {
            return standard.getTrustManagers();
        }

        /** Reads the CAs of a PEM file, skipping those that Java cannot parse. */
        public static KeyStore read(Path bundle) throws IOException, GeneralSecurityException {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            CertificateFactory parser = CertificateFactory.getInstance("X.509");
            // Parse each certificate separately, so that one that Java does not support cannot disable the others.
            for (String block :
                    Files.readString(bundle, StandardCharsets.ISO_8859_1).split("(?=-----BEGIN )", -1)) {
                try {
                    var in = new ByteArrayInputStream(block.getBytes(StandardCharsets.ISO_8859_1));
                    store.setCertificateEntry(String.valueOf(store.size()), parser.generateCertificate(in));
                } catch (CertificateException e) {
                    LoggerFactory.getLogger(SystemTrust.class).debug("skipping a part of {}: {}", bundle, e.toString());
                }
            }
            return store;
        }
    }
}
