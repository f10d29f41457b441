package io.scrimplb.app.core.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.config.TokenFlags;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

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
        ObjectNode json = Json.object();
        json.put("name", name).put("role", access.role()).put("expires", expires.getEpochSecond());
        put(json, "domains", claims.domains());
        put(json, "ports", claims.ports());
        put(json, "addresses", claims.addresses());
        if (isOfSession()) {
            json.put("session", session);
        }
        return json.toString().getBytes(StandardCharsets.UTF_8);
    }

    private static void put(ObjectNode json, String field, Collection<?> limits) {
        if (!limits.isEmpty()) {
            json.put(field, limits.stream().map(Object::toString).collect(Collectors.joining(",")));
        }
    }

    /**
     * Parses the output of {@link #toJson}. Unknown fields are rejected: a newer release may have added them to
     * restrict the token, so ignoring them could grant too much access.
     *
     * @throws IOException if the input is invalid or has an unknown field
     */
    static ApiToken fromJson(byte[] bytes) throws IOException {
        JsonNode json = Json.parse(bytes);
        List<String> known = List.of("name", "role", "expires", "domains", "ports", "addresses", "session");
        for (String field : (Iterable<String>) json::fieldNames) {
            if (!known.contains(field)) {
                throw new IOException("unknown field " + field);
            }
        }
        try {
            return new ApiToken(
                    json.path("name").asText(),
                    Access.ofRole(json.path("role").asText()).orElseThrow(() -> new IOException("unknown role")),
                    new Claims(
                            json.has("domains")
                                    ? TokenFlags.domains(json.get("domains").asText())
                                    : List.of(),
                            json.has("ports")
                                    ? TokenFlags.ports(json.get("ports").asText())
                                    : List.of(),
                            json.has("addresses")
                                    ? TokenFlags.addresses(json.get("addresses").asText())
                                    : List.of()),
                    Instant.ofEpochSecond(json.path("expires").asLong()),
                    json.path("session").asText());
        } catch (IllegalArgumentException bad) {
            throw new IOException(bad.getMessage(), bad);
        }
    }
}
