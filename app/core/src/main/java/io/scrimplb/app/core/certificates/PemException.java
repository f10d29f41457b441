package io.scrimplb.app.core.certificates;

/**
 * Thrown if a PEM file is unusable. The one-line message is phrased to follow the file name, as in "holds no
 * certificate", and never contains key material.
 */
public final class PemException extends Exception {
    private static final long serialVersionUID = 1;

    PemException(String message) {
        super(message);
    }
}
