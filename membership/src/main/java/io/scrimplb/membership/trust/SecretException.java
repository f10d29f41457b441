package io.scrimplb.membership.trust;

/**
 * Thrown if a cluster secret or join token is unusable. The message gives the reason and the fix, and never includes
 * any part of the secret.
 */
public final class SecretException extends Exception {
    private static final long serialVersionUID = 1;

    private final String reason;

    /**
     * Creates an exception with the message {@code key: reason}.
     *
     * @param key the setting that usually holds the value, such as {@code join-token}
     */
    SecretException(String key, String reason) {
        super(key + ": " + reason);
        this.reason = reason;
    }

    /**
     * Returns the message without its prefix, such as {@code join-token:}. The prefix names a setting, which is
     * misleading if the invalid value was not read from that setting.
     */
    public String reason() {
        return reason;
    }
}
