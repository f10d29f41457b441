package io.scrimplb.membership;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A non-secret reference to a credential. When the credential is revoked, the reference is used to find the members
 * that authenticated with it, and their applications.
 *
 * @param id the credential's ID, as 32 hex digits. Several processes can use one credential, by joining with the same
 *     token or running on the same invited machine
 * @param authority the fingerprint of the cluster's CA, as 16 hex digits
 */
public record CredentialRef(String id, String authority) {
    /** Means "no credential", as in a cluster without a secret. */
    public static final CredentialRef NONE = new CredentialRef("", "");

    private static final Pattern ID = Pattern.compile("[0-9a-f]{32}");
    private static final Pattern TEXT = Pattern.compile("([0-9a-f]{32})@([0-9a-f]{16})");

    /** Returns whether the text is a well-formed {@link #id}. */
    public static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    /** Parses the output of {@link #text}. Returns empty if the text is malformed. */
    public static Optional<CredentialRef> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        return parts.matches() ? Optional.of(new CredentialRef(parts.group(1), parts.group(2))) : Optional.empty();
    }

    /** Returns the reference in the form {@code ID@AUTHORITY}. */
    public String text() {
        return id + "@" + authority;
    }
}
