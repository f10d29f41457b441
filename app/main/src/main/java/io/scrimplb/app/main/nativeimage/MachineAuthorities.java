package io.scrimplb.app.main.nativeimage;

import io.scrimplb.app.main.cli.SystemTrust;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The CAs that the native executable trusts by default. They are read once, when first needed. Thread-safe. */
final class MachineAuthorities {
    /** The lists of Debian, Red Hat and SUSE. */
    private static final List<String> BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/ca-bundle.pem");

    private static @Nullable KeyStore authorities;

    private MachineAuthorities() {}

    /** Returns the store that {@code javax.net.ssl.trustStore} names, or else the system's list, or else no CAs. */
    static synchronized KeyStore get() throws KeyStoreException {
        if (authorities == null) {
            try {
                authorities = read();
            } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
                throw new KeyStoreException("cannot read the trusted CAs: " + e.getMessage(), e);
            }
        }
        return authorities;
    }

    private static KeyStore read() throws IOException, GeneralSecurityException {
        String store = System.getProperty("javax.net.ssl.trustStore");
        if (store != null) {
            String password = System.getProperty("javax.net.ssl.trustStorePassword");
            return KeyStore.getInstance(new File(store), password == null ? null : password.toCharArray());
        }
        return SystemTrust.Factory.read(BUNDLES.stream()
                .map(Path::of)
                .filter(Files::isReadable)
                .findFirst()
                .orElse(Path.of("/dev/null")));
    }
}
