package io.scrimplb.app.platform.admin;

import io.scrimplb.membership.CredentialRef;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Determines which admin API tokens a process accepts. All methods are thread-safe and non-blocking. */
public interface ApiTokens {
    /** A token with a correct signature. It may have expired, or be revoked. */
    record Signed(ApiToken token, CredentialRef credential) {}

    /**
     * Returns the keys for verifying token signatures, one for each cluster secret that is still accepted. The list is
     * empty if the cluster has no secret.
     */
    List<ApiTokenKey> keys();

    /** Returns the access level that an unexpired token has in this process, or empty if the token is revoked. */
    default Optional<Access> access(Signed signed) {
        return Optional.of(signed.token().access());
    }

    /**
     * Returns a cautious token policy for processes that never learn of revocations or logouts. Operator tokens get
     * only read access, and console session tokens are rejected. Other tokens keep their usual access.
     *
     * @param keys supplies the keys for verifying token signatures
     */
    static ApiTokens readOnly(Supplier<List<ApiTokenKey>> keys) {
        return new ApiTokens() {
            @Override
            public List<ApiTokenKey> keys() {
                return keys.get();
            }

            @Override
            public Optional<Access> access(Signed signed) {
                if (signed.token().isOfSession()) {
                    return Optional.empty();
                }
                return Optional.of(
                        signed.token().access() == Access.OPERATE
                                ? Access.READ
                                : signed.token().access());
            }
        };
    }

    /**
     * Returns the parsed token if it was signed with one of the keys.
     *
     * @param text the token as sent by an untrusted client
     */
    default Optional<Signed> verify(String text) {
        return keys().stream()
                .flatMap(key -> key.verify(text).map(token -> new Signed(token, key.credentialOf(text))).stream())
                .findFirst();
    }
}
