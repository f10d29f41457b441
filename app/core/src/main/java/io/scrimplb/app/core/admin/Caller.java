package io.scrimplb.app.core.admin;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;

/**
 * Identifies who sent an admin request.
 *
 * @param name the name to record in the change history: the API token's name, {@code admin} for the admin-token, or
 *     {@code local} without a token
 * @param claims the domains, ports and addresses that the caller may announce
 * @param credential identifies the caller's token, if the token can be revoked
 * @param ownsProcess whether the caller is trusted like somebody who can access this process's files. True for the Unix
 *     socket, the admin-token and operators logged in to the console
 */
public record Caller(String name, Access access, Claims claims, CredentialRef credential, boolean ownsProcess) {
    /** An unauthenticated client, which may use only public resources. */
    static final Caller ANYBODY = new Caller("anybody", Access.PUBLIC, Claims.UNLIMITED);
    /** A client that sent the configured {@code admin-token}. */
    static final Caller ADMIN = new Caller(ApiToken.ADMIN, Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true);
    /**
     * Any local user when no admin-token is configured. This caller has an operator's read access but cannot make
     * changes.
     */
    static final Caller LOCAL = new Caller(ApiToken.LOCAL, Access.OPERATE, Claims.UNLIMITED);

    /** A client connected through the Unix socket. */
    static final Caller SOCKET = new Caller(ApiToken.LOCAL, Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true);

    /** Returns whether the caller used the Unix socket, and is therefore root or the user running the process. */
    public boolean isAtSocket() {
        return equals(SOCKET);
    }

    /**
     * Returns whether the caller connected to a loopback address without a token. Such a caller may change nothing,
     * whatever its {@link #access} is.
     */
    public boolean isAnyLocalUser() {
        return equals(LOCAL);
    }

    /** Creates a caller without a revocable credential. */
    public Caller(String name, Access access, Claims claims) {
        this(name, access, claims, CredentialRef.NONE, false);
    }
}
