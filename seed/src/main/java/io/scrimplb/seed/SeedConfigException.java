package io.scrimplb.seed;

/** Thrown if a seed provider is misconfigured. Where possible, the message names the invalid setting. */
public final class SeedConfigException extends Exception {
    private static final long serialVersionUID = 1;

    public SeedConfigException(String message) {
        super(message);
    }
}
