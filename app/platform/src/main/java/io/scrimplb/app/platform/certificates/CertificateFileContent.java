package io.scrimplb.app.platform.certificates;

import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Sha256;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/** A snapshot of the contents of a certificate's chain file and key file. */
public final class CertificateFileContent {
    private final CertificateFile file;
    private final byte[] chain;
    private final byte[] key;

    private CertificateFileContent(CertificateFile file, byte[] chain, byte[] key) {
        this.file = file;
        this.chain = chain;
        this.key = key;
    }

    /**
     * A certificate that can be used.
     *
     * @param notes warnings for the operator, one line each
     */
    public record Usable(CertificateSpec certificate, List<String> notes) {
        public Usable {
            notes = List.copyOf(notes);
        }

        /** Returns the warnings, adding one if the certificate has expired, expires soon or is not yet valid. */
        public List<String> notes(Instant now) {
            List<String> all = new ArrayList<>(notes);
            CertificateRegistry.dateProblem(
                            certificate.name(), certificate.chain().get(0), now)
                    .ifPresent(problem -> all.add(problem.message()));
            return all;
        }
    }

    /** Returns an error for each file that cannot be read, or an empty list if both files are readable. */
    public static List<CertificateFileException> obstacles(CertificateFile file) {
        List<CertificateFileException> found = new ArrayList<>();
        for (Path path : new LinkedHashSet<>(List.of(file.chain(), file.key()))) {
            try {
                bytes(path);
            } catch (CertificateFileException e) {
                found.add(e);
            }
        }
        return found;
    }

    /** Reads both files, up to {@link Pem#MAX_BYTES}. */
    public static CertificateFileContent read(CertificateFile file) throws CertificateFileException {
        byte[] chain = bytes(file.chain());
        return new CertificateFileContent(file, chain, file.key().equals(file.chain()) ? chain : bytes(file.key()));
    }

    /** Returns a hash of both files, which is used to detect changes. */
    String fingerprint() {
        return Sha256.hex(Sha256.hash(chain), key);
    }

    public Usable parse() throws CertificateFileException {
        PrivateKey privateKey;
        try {
            privateKey = PrivateKeys.read(key);
        } catch (PemException e) {
            throw new CertificateFileException(file.key(), String.valueOf(e.getMessage()));
        }
        try {
            List<X509Certificate> there = CertificateChains.read(chain);
            CertificateChains.Ordered ordered = CertificateChains.ordered(there, privateKey)
                    .orElseThrow(
                            () -> new PemException("contains no certificate that matches the key in " + file.key()));
            List<String> notes = new ArrayList<>();
            if (ordered.rearranged()) {
                notes.add("its certificates are not in order, or some do not belong to the chain; the load"
                        + " balancer corrects this, and sends "
                        + ordered.certificates().size() + " of the " + there.size() + " certificates to clients");
            }
            return new Usable(new CertificateSpec(file.name(), ordered.certificates(), privateKey), notes);
        } catch (PemException e) {
            String reason = String.valueOf(e.getMessage());
            throw new CertificateFileException(file.chain(), reason);
        }
    }

    private static byte[] bytes(Path file) throws CertificateFileException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(Pem.MAX_BYTES + 1);
            if (bytes.length == 0) {
                throw new CertificateFileException(file, "is empty");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            throw new CertificateFileException(
                    file, "no such file; check the path (relative paths start at the working directory)");
        } catch (AccessDeniedException e) {
            throw new CertificateFileException(file, e);
        } catch (IOException e) {
            throw new CertificateFileException(
                    file,
                    Files.isDirectory(file) ? "is a directory, not a file" : "cannot be read: " + IoErrorText.text(e));
        }
    }
}
