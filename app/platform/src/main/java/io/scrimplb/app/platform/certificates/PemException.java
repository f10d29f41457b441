package io.scrimplb.app.platform.certificates;

/**
 * Thrown if a PEM file is unusable. The one-line message is phrased to follow the file name, as in "contains no
 * certificate", and never includes key material.
 */
public final class PemException extends Exception {
    private static final long serialVersionUID = 1;

    PemException(String message) {
        super(message);
    }
}
