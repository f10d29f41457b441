package io.scrimplb.app.platform.config.file;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.X509Certificate;
import java.util.List;

/** Value types for configuration settings whose content comes from a PEM file. */
public final class PemTypes {
    /** Maximum length of the CA certificates for one application, enough for about ten certificates. */
    static final int MAX_CA_CHARS = 16 * 1024;

    /**
     * CA certificates read from a file.
     *
     * @param pem the certificates in PEM format, without any other content of the file. This text is sent to the load
     *     balancers
     */
    public record Authorities(Path file, String pem) {}

    public static final ScalarType<Authorities> AUTHORITIES = new ScalarType<>("PEM file", text -> {
        Path file = ScalarTypes.FILE.parse(text);
        try (InputStream in = Files.newInputStream(file)) {
            String pem = Pem.of(CertificateChains.read(in.readNBytes(Pem.MAX_BYTES + 1)));
            if (pem.length() > MAX_CA_CHARS) {
                throw new BadValueException(QuotedText.quote(text) + " has more than " + MAX_CA_CHARS / 1024
                        + " KiB of certificates; use a file with only the CA that signed the application's"
                        + " certificate");
            }
            return new Authorities(file, pem);
        } catch (IOException failed) {
            throw new BadValueException(QuotedText.quote(text) + ": " + SourceFile.reason(file, failed));
        } catch (PemException bad) {
            throw new BadValueException(QuotedText.quote(text) + " " + bad.getMessage());
        }
    });

    /**
     * The type for a CA file that is read only when it is needed, and may be a system's whole bundle. The value has either
     * the file or, if another load balancer has sent it, the text.
     */
    public static final ScalarType<Authorities> UNREAD_AUTHORITIES = new ScalarType<>(
            ScalarTypes.FILE.label(),
            text -> text.startsWith("-----BEGIN ")
                    ? new Authorities(Path.of(""), text)
                    : new Authorities(ScalarTypes.FILE.parse(text), ""));

    /**
     * The type for a CA file whose path comes from an untrusted user.
     *
     * <p>Every failure gives the same error message, so the user cannot learn which files exist or what they contain.
     *
     * <p>Only non-empty regular files are read, and with a timeout, because reading a pipe or kernel file may block
     * forever.
     */
    public static final ScalarType<Authorities> GUARDED_AUTHORITIES = new ScalarType<>(AUTHORITIES.label(), text -> {
        try {
            BasicFileAttributes attributes =
                    Files.readAttributes(ScalarTypes.FILE.parse(text), BasicFileAttributes.class);
            if (attributes.isRegularFile() && attributes.size() > 0) {
                return TimeLimitedReader.FILES.read(() -> {
                    try {
                        return AUTHORITIES.parse(text);
                    } catch (BadValueException bad) {
                        throw new IOException(bad);
                    }
                });
            }
        } catch (IOException | BadValueException kept) {
            // Reported below.
        }
        throw new BadValueException(QuotedText.quote(text)
                + " has no usable certificates; check that the file exists, that this user may read"
                + " it, and that it contains at most " + MAX_CA_CHARS / 1024
                + " KiB of certificates in PEM format");
    });

    /**
     * The type for CA certificates given as PEM text instead of a file name. It is used in the cluster's shared
     * configuration, which cannot refer to the files of any one machine.
     */
    public static final ScalarType<Authorities> INLINE_AUTHORITIES =
            new ScalarType<>("certificates in PEM format", text -> {
                try {
                    String pem = Pem.of(CertificateChains.read(text.getBytes(StandardCharsets.UTF_8)));
                    if (pem.length() <= MAX_CA_CHARS) {
                        return new Authorities(Path.of(""), pem);
                    }
                } catch (PemException bad) {
                    throw new BadValueException(
                            "must be certificates in PEM format, not a file name; this text " + bad.getMessage());
                }
                throw new BadValueException("has more than " + MAX_CA_CHARS / 1024 + " KiB of certificates");
            });

    /**
     * Parses the CA certificates for client authentication. The value must be PEM text. {@code InlinedFiles} replaces
     * file names with file contents beforehand. Error messages never quote the value.
     */
    public static final ScalarType<List<X509Certificate>> CLIENT_AUTHORITIES = new ScalarType<>("PEM file", text -> {
        if (text.contains("PRIVATE KEY-----")) {
            throw new BadValueException(
                    "contains a private key, which would be sent to other machines; keep only the certificates");
        }
        try {
            return CertificateChains.authorities(text);
        } catch (PemException bad) {
            throw new BadValueException("must be inline PEM certificates, but " + bad.getMessage()
                    + "; a file name is allowed only in a configuration file");
        }
    });

    private PemTypes() {}
}
