package io.scrimplb.app.core.certificates;

import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes PEM files (RFC 7468). Text between the blocks is ignored, as OpenSSL does. Stateless.
 */
public final class Pem {
    /** Maximum file size. A chain of ten certificates with 4,096-bit keys and explanatory text takes about 80 KiB. */
    public static final int MAX_BYTES = 256 * 1024;
    /** Maximum number of blocks in a file. A bundle of all CAs trusted by browsers has about 150. */
    static final int MAX_BLOCKS = 500;

    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,64})-----");

    private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII));

    private Pem() {}

    /** Writes a key as PKCS#8. */
    public static String of(PrivateKey key) {
        return block("PRIVATE KEY", key.getEncoded());
    }

    public static String of(List<X509Certificate> certificates) {
        StringBuilder text = new StringBuilder();
        try {
            for (X509Certificate certificate : certificates) {
                text.append(block("CERTIFICATE", certificate.getEncoded()));
            }
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a parsed certificate", e);
        }
        return text.toString();
    }

    /** Writes DER as a block with a label such as {@code CERTIFICATE}. */
    public static String block(String label, byte[] der) {
        return "-----BEGIN " + label + "-----\n" + LINES.encodeToString(der) + "\n-----END " + label + "-----\n";
    }

    /**
     * The part of a PEM file from a BEGIN line to its END line.
     *
     * @param label the text after BEGIN, such as {@code CERTIFICATE}
     * @param encrypted whether the content is encrypted (RFC 1421, 4.6.1.1)
     * @param der the content; empty if it is encrypted
     */
    record Block(String label, boolean encrypted, byte[] der) {
        /** Omits the content, which may be a key. */
        @Override
        public String toString() {
            return "Block[" + label + "]";
        }
    }

    static List<Block> blocks(byte[] file) throws PemException {
        if (file.length > MAX_BYTES) {
            throw new PemException("is larger than " + MAX_BYTES / 1024 + " KiB");
        }
        String text = new String(file, StandardCharsets.ISO_8859_1);
        List<Block> blocks = new ArrayList<>();
        Matcher begin = BEGIN.matcher(text);
        int from = 0;
        while (begin.find(from)) {
            String label = begin.group(1);
            String closing = "-----END " + label + "-----";
            int end = text.indexOf(closing, begin.end());
            if (end < 0) {
                throw new PemException("is incomplete: it has no line -----END " + label + "-----");
            }
            if (blocks.size() == MAX_BLOCKS) {
                throw new PemException("contains more than " + MAX_BLOCKS + " blocks");
            }
            blocks.add(block(label, text.substring(begin.end(), end)));
            from = end + closing.length();
        }
        return blocks;
    }

    private static Block block(String label, String content) throws PemException {
        boolean encrypted = label.equals("ENCRYPTED PRIVATE KEY") || content.contains("ENCRYPTED");
        if (encrypted) {
            return new Block(label, true, new byte[0]);
        }
        try {
            return new Block(label, false, Base64.getDecoder().decode(content.replaceAll("\\s", "")));
        } catch (IllegalArgumentException notBase64) {
            // Do not chain the exception, because its message may contain part of a private key.

            throw new PemException("contains a " + label + " that is not Base64; it is damaged");
        }
    }
}
