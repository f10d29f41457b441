import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;

/**
 * Writes the file {@code cacerts} of the archive's Java. That of the JDK would also have the private authorities of the
 * machine that builds the archive.
 */
public final class TrustStore {
    private TrustStore() {}

    /** @param arguments the file to write, and the certificates of the authorities */
    public static void main(String[] arguments) throws Exception {
        // Java reads this file without a password.
        System.setProperty("keystore.pkcs12.certProtectionAlgorithm", "NONE");
        System.setProperty("keystore.pkcs12.macAlgorithm", "NONE");
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (int i = 1; i < arguments.length; i++) {
            Path file = Path.of(arguments[i]);
            try (InputStream in = Files.newInputStream(file)) {
                store.setCertificateEntry(
                        file.getFileName().toString(),
                        CertificateFactory.getInstance("X.509").generateCertificate(in));
            }
        }
        try (OutputStream out = Files.newOutputStream(Path.of(arguments[0]))) {
            store.store(out, new char[0]);
        }
    }
}
