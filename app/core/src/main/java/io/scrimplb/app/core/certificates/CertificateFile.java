package io.scrimplb.app.core.certificates;

import java.nio.file.Path;

/**
 * A certificate that the configuration names. Both paths may be the same.
 *
 * @param chain PEM file with the certificate and its intermediates
 * @param key PEM file with the private key
 */
public record CertificateFile(Path chain, Path key) {
    /** Its name in log, status and metrics: the path, or the end of a long path. */
    public String name() {
        String text = chain.toString();
        return text.length() <= CertificateEntry.MAX_NAME_CHARACTERS
                ? text
                : "…" + text.substring(text.length() - CertificateEntry.MAX_NAME_CHARACTERS + 1);
    }
}
