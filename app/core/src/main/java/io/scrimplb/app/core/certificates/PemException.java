package io.scrimplb.app.core.certificates;

/**
 * A PEM file cannot be used. The message is one line to be put after the name of the file, such as "holds no
 * certificate". It contains nothing of a key.
 */
public final class PemException extends Exception {
    private static final long serialVersionUID = 1;

    PemException(String message) {
        super(message);
    }
}
