package io.scrimplb.app.platform.certificates;

import java.nio.file.Path;

/**
 * The files of a configured certificate. Both paths may refer to the same file.
 *
 * @param chain the PEM file with the certificate and its intermediates
 * @param key the PEM file with the private key
 */
public record CertificateFile(Path chain, Path key) {
    /**
     * Returns the name shown in logs, status and metrics. This is the path of the chain file, truncated at the start if
     * it is too long.
     */
    public String name() {
        String text = chain.toString();
        return text.length() <= CertificateEntry.MAX_NAME_CHARACTERS
                ? text
                : "…" + text.substring(text.length() - CertificateEntry.MAX_NAME_CHARACTERS + 1);
    }
}
