package io.scrimplb.app.platform.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The payload of an admin API token, signed and verified by {@link ApiTokenKey}.
 *
 * @param name the token holder's name, shown in the change history; 1 to 64 letters, digits and {@code . _ @ + -}
 * @param claims limits the applications that the holder may announce
 * @param expires the expiry time, in whole seconds
 * @param session a random ID if the token belongs to a console session, otherwise empty
 */
public record ApiToken(String name, Access access, Claims claims, Instant expires, String session) {
    /** The caller name of a client that sends the configured {@code admin-token}. */
    static final String ADMIN = "admin";
    /** The caller name of a local client that needs no token. */
    public static final String LOCAL = "local";
    /** The caller name of a console session that was started with a login link. */
    public static final String CONSOLE = "console";

    private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}][\\p{L}\\p{N}._@+-]{0,63}");

    /**
     * Validates the name.
     *
     * @throws IllegalArgumentException if the name is invalid; the message is meant for the operator
     */
    public ApiToken {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("the name must consist of 1 to 64 letters, digits and . _ @ + -");
        }
        if (session.isEmpty() && (name.equals(ADMIN) || name.equals(LOCAL))) {
            throw new IllegalArgumentException(
                    "the name " + name + " is reserved for clients without a token of their own");
        }
    }

    /** Creates a token that does not belong to a console session. */
    public ApiToken(String name, Access access, Claims claims, Instant expires) {
        this(name, access, claims, expires, "");
    }

    public boolean isOfSession() {
        return !session.isEmpty();
    }

    /**
     * Serializes the token as JSON, omitting empty claims. Example: {@code
     * {"name":"alice","role":"announcer","expires":1797600000,"domains":"*.example.com","ports":"443"}}.
     */
    byte[] toJson() {
        return Json.bytes(new Payload(
                name,
                access.role(),
                expires.getEpochSecond(),
                joined(claims.domains()),
                joined(claims.ports()),
                joined(claims.addresses()),
                session));
    }

    private static Optional<String> joined(Collection<?> limits) {
        return limits.stream().map(Object::toString).reduce((first, next) -> first + "," + next);
    }

    /**
     * Parses the output of {@link #toJson}. Unknown fields are rejected: a newer release may have added them to
     * restrict the token, so ignoring them could grant too much access.
     *
     * @throws IOException if the input is invalid or has an unknown field
     */
    static ApiToken fromJson(byte[] bytes) throws IOException {
        try {
            Payload json = Json.readExactly(Json.parse(bytes), Payload.class);
            return new ApiToken(
                    json.name(),
                    Access.ofRole(json.role()).orElseThrow(() -> new IOException("unknown role")),
                    new Claims(
                            json.domains().map(TokenFlags::domains).orElse(List.of()),
                            json.ports().map(TokenFlags::ports).orElse(List.of()),
                            json.addresses().map(TokenFlags::addresses).orElse(List.of())),
                    Instant.ofEpochSecond(json.expires()),
                    json.session());
        } catch (IllegalArgumentException bad) {
            throw new IOException(bad.getMessage(), bad);
        }
    }

    private record Payload(
            String name,
            String role,
            long expires,
            Optional<String> domains,
            Optional<String> ports,
            Optional<String> addresses,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String session) {}
}
