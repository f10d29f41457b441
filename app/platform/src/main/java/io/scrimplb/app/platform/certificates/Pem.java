package io.scrimplb.app.platform.certificates;

import io.scrimplb.io.Utf8Text;
import io.scrimplb.membership.trust.CertificateWriter;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;

/**
 * Reads and writes PEM files (RFC 7468). Text between the blocks is ignored, as OpenSSL does. Stateless.
 */
public final class Pem {
    /** Maximum file size. A chain of ten certificates with 4,096-bit keys and explanatory text takes about 80 KiB. */
    public static final int MAX_BYTES = 256 * 1024;
    /** Maximum number of blocks in a file. A bundle of all CAs trusted by browsers has about 150. */
    static final int MAX_BLOCKS = 500;

    private static final Pattern BOUNDARY = Pattern.compile("-----(?:BEGIN|END) [A-Z0-9 ]{1,64}-----");

    private Pem() {}

    /** Writes a key as PKCS#8. */
    public static String of(PrivateKey key) {
        return block("PRIVATE KEY", key.getEncoded());
    }

    public static String of(List<X509Certificate> certificates) {
        return certificates.stream()
                .map(certificate -> block("CERTIFICATE", CertificateWriter.der(certificate)))
                .collect(Collectors.joining());
    }

    /** Writes DER as a block with a label such as {@code CERTIFICATE}. */
    public static String block(String label, byte[] der) {
        var text = new StringWriter();
        try (var writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(label, der));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    static List<PemObject> blocks(byte[] file) throws PemException {
        if (file.length > MAX_BYTES) {
            throw new PemException("is larger than " + MAX_BYTES / 1024 + " KiB");
        }
        // The reader needs each boundary on a line of its own, but files get indented, folded and concatenated.
        String text =
                BOUNDARY.matcher(new String(file, StandardCharsets.ISO_8859_1)).replaceAll("\n$0\n");
        if (text.contains("-\0-\0-\0-\0-\0B")) {
            throw new PemException(Utf8Text.IS_UTF_16);
        }
        List<PemObject> blocks = new ArrayList<>();
        try (var reader = new PemReader(new StringReader(text))) {
            for (PemObject block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                blocks.add(block);
            }
        } catch (IOException | DecoderException e) {
            // Do not chain the exception, because its message may contain part of a private key.
            throw new PemException("is incomplete or damaged: a block has no END line, or is not Base64");
        }
        if (blocks.size() > MAX_BLOCKS) {
            throw new PemException("contains more than " + MAX_BLOCKS + " blocks");
        }
        return blocks;
    }
}
