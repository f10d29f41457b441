package io.scrimplb.app.platform.admin;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;

/**
 * Identifies who sent an admin request.
 *
 * @param name the caller's name in the change history. This is normally the name of the API token. It is "admin" if the
 *     caller sent the {@code admin-token}, and "local" if the caller used the Unix socket
 * @param claims the domains, ports and addresses that the caller may announce
 * @param credential identifies the caller's token, if the token can be revoked
 * @param ownsProcess whether the caller is trusted as fully as the user running this process. True for callers who use
 *     the Unix socket, the {@code admin-token} or an operator's console login
 */
public record Caller(String name, Access access, Claims claims, CredentialRef credential, boolean ownsProcess) {
    /** An unauthenticated client, which may use only public resources. */
    static final Caller ANONYMOUS = new Caller("anybody", Access.PUBLIC, Claims.UNLIMITED);
    /** A client that sent the configured {@code admin-token}. */
    static final Caller ADMIN = new Caller(ApiToken.ADMIN, Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true);

    /** A client connected through the Unix socket. */
    static final Caller SOCKET = new Caller(ApiToken.LOCAL, Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true);

    /**
     * Returns whether the caller connected through the Unix socket, which only root and the user running this process
     * can access.
     */
    public boolean isAtSocket() {
        return equals(SOCKET);
    }

    /**
     * Returns the author of this caller's changes, for events and the history of documents. It is the caller's name,
     * which for a user of the console is marked so that it differs from a token with the same name.
     */
    public String author() {
        boolean isSession = ownsProcess && !credential.equals(CredentialRef.NONE);
        return isSession && !name.equals(ApiToken.CONSOLE) ? name + " in the console" : name;
    }

    /** Creates a caller without a revocable credential. */
    public Caller(String name, Access access, Claims claims) {
        this(name, access, claims, CredentialRef.NONE, false);
    }
}
