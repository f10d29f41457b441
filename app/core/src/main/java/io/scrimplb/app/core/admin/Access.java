package io.scrimplb.app.core.admin;

import java.util.Arrays;
import java.util.Optional;

/** An access level of the admin API. Each client is granted a level, and each resource requires one. */
public enum Access {
    /**
     * Allows only pages that contain no data. Any client that can reach the admin address has this level without a
     * token.
     */
    PUBLIC("public"),
    /** Allows reading all resources, but no changes. */
    READ("viewer"),
    /**
     * Allows only announcing applications, and only with the domains, ports and addresses that the client's token
     * permits.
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
     * Returns whether a client with this access level may use a resource.
     *
     * @param demanded the access level that the resource requires
     * @param reads whether the request is read-only; viewers may also read the resources meant for announcers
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
