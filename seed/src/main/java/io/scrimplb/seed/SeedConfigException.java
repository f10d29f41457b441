package io.scrimplb.seed;

/** A provider's type or {@code provider-config} is invalid. The message names the key, if one is at fault. */
public final class SeedConfigException extends Exception {
    private static final long serialVersionUID = 1;

    public SeedConfigException(String message) {
        super(message);
    }
}
