package io.scrimplb.app.core.admin;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;

/**
 * Who sends a request.
 *
 * @param name for the history of changes: that of the token, {@code admin} with the admin-token, or {@code local}
 *     without a token
 * @param claims what the caller may announce
 * @param credential its token, if that can be revoked
 * @param ownsProcess whether it has shown that it can read the files of the process, by the Unix socket or with the admin-token, or has the session of an
 *     operator. Only who can read or write these files can give somebody such a session
 */
public record Caller(String name, Access access, Claims claims, CredentialRef credential, boolean ownsProcess) {
    /** A client without a token, where one is needed for everything that is not public. */
    static final Caller ANYBODY = new Caller("anybody", Access.PUBLIC, Claims.UNLIMITED);
    /** A client with the {@code admin-token} of the configuration. */
    static final Caller ADMIN = new Caller(ApiToken.ADMIN, Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true);
    /** Any user of this machine, if there is no admin-token. It may read what an operator reads, but change nothing. */
    static final Caller LOCAL = new Caller(ApiToken.LOCAL, Access.OPERATE, Claims.UNLIMITED);

    /** A client at the Unix socket. */
    static final Caller SOCKET = new Caller(ApiToken.LOCAL, Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true);

    /** Whether it is the user of the process, or root, on the same machine. */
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

    /** Without a credential. */
    public Caller(String name, Access access, Claims claims) {
        this(name, access, claims, CredentialRef.NONE, false);
    }
}
