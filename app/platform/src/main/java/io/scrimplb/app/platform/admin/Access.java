package io.scrimplb.app.platform.admin;

import java.util.Arrays;
import java.util.Optional;

/** An access level of the admin API. Each client is granted a level, and each resource requires one. */
public enum Access {
    /** Access without a token. It covers only pages that reveal no data. */
    PUBLIC("public"),
    /** Allows reading all resources, but no changes. */
    READ("viewer"),
    /**
     * Allows the client to announce applications and nothing else. The client's token limits the domains, ports and
     * addresses.
     */
    ANNOUNCE("announcer"),
    /** Allows all operations. */
    OPERATE("operator");

    private final String role;

    Access(String role) {
        this.role = role;
    }

    /** Returns the role name that commands and tokens use for this access level, such as {@code viewer}. */
    public String role() {
        return role;
    }

    /**
     * Returns whether this access level is sufficient for a request.
     *
     * @param demanded the level that the resource requires
     * @param reads whether the request is read-only. If so, {@code READ} also satisfies {@code ANNOUNCE}
     */
    boolean allows(Access demanded, boolean reads) {
        return this == OPERATE
                || this == demanded
                || demanded == PUBLIC
                || (reads && this == READ && demanded == ANNOUNCE);
    }

    /** Returns the access level granted by a token with the given role, or empty if tokens cannot have that role. */
    public static Optional<Access> ofRole(String role) {
        return Arrays.stream(values())
                .filter(access -> access != PUBLIC && access.role.equals(role))
                .findFirst();
    }
}
