package io.scrimplb.app.core.admin;

import io.scrimplb.membership.CredentialRef;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Which tokens for the admin API a process accepts. Thread-safe; nothing here blocks. */
public interface ApiTokens {
    /** A token with a correct signature. It may have expired, or be revoked. */
    record Signed(ApiToken token, CredentialRef credential) {}

    /** Of all secrets with which a token that is still good may be signed. Empty without a cluster secret. */
    List<ApiTokenKey> keys();

    /** What a token that has not expired may do here; empty if it is revoked. */
    default Optional<Access> access(Signed signed) {
        return Optional.of(signed.token().access());
    }

    /** Accepts every token of these keys, for reading at most. It accepts no session, because it cannot know whether one has ended. */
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

    /** @param text from an untrusted client */
    default Optional<Signed> verify(String text) {
        return keys().stream()
                .flatMap(key -> key.verify(text).map(token -> new Signed(token, key.credentialOf(text))).stream())
                .findFirst();
    }
}
