package io.scrimplb.membership;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies the credential with which a member joined or an application was announced, so that it can be revoked. The
 * reference is not secret.
 *
 * @param id 32 hexadecimal digits, shared by all processes that use the same token or run on the same invited machine
 * @param authority the 16-digit hexadecimal fingerprint of the CA derived from the cluster secret
 */
public record CredentialRef(String id, String authority) {
    /** The absence of a credential, used in clusters without a secret and for callers without their own token. */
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
