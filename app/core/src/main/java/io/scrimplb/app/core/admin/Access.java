package io.scrimplb.app.core.admin;

import java.util.Arrays;
import java.util.Optional;

/** What a client may do at the admin address, and what a resource demands. */
public enum Access {
    /** Only what everybody may see who can reach the address, without a token: pages without data. */
    PUBLIC("public"),
    /** See everything, change nothing. */
    READ("viewer"),
    /** Announce applications within the claims of the token, and nothing else. */
    ANNOUNCE("announcer"),
    /** Everything. */
    OPERATE("operator");

    private final String role;

    Access(String role) {
        this.role = role;
    }

    /** The name of this access in commands and tokens, such as {@code viewer}. */
    public String role() {
        return role;
    }

    /**
     * Whether a client with this access may use a resource.
     *
     * @param demanded access that the resource demands
     * @param reads whether the request changes nothing. So a viewer also sees what announcers see
     */
    boolean allows(Access demanded, boolean reads) {
        return this == OPERATE
                || this == demanded
                || demanded == PUBLIC
                || (reads && this == READ && demanded == ANNOUNCE);
    }

    /** The access that a token with this role gives. */
    public static Optional<Access> ofRole(String role) {
        return Arrays.stream(values())
                .filter(access -> access != PUBLIC && access.role.equals(role))
                .findFirst();
    }
}
