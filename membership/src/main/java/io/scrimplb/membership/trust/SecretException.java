package io.scrimplb.membership.trust;

/**
 * A cluster secret or join token is not usable. The message says why and what to do, and contains nothing of the
 * secret.
 */
public final class SecretException extends Exception {
    private static final long serialVersionUID = 1;

    private final String reason;

    /** @param key the setting that usually holds the value, such as {@code join-token} */
    SecretException(String key, String reason) {
        super(key + ": " + reason);
        this.reason = reason;
    }

    /** Returns the message without the key, which may not be the key that the user wrote. */
    public String reason() {
        return reason;
    }
}
