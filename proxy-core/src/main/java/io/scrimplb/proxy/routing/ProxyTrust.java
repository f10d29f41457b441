package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.IdentityHeaders;
import io.scrimplb.proxy.transport.address.NetworkSet;

/**
 * Specifies which front-end proxies are trusted, and for what. Immutable.
 *
 * @param forwarding the proxies trusted to report a client's address, through HTTP headers or the PROXY protocol
 * @param singleAddresses those of {@code forwarding} that are listed by their exact address
 * @param identity the proxies trusted to report a logged-in user
 * @param identityHeaders the headers that identify a user. They are stripped unless the sender is trusted
 */
public record ProxyTrust(
        NetworkSet forwarding, NetworkSet singleAddresses, NetworkSet identity, IdentityHeaders identityHeaders) {
    /** Trusts no proxy. */
    public static final ProxyTrust NONE =
            new ProxyTrust(NetworkSet.NONE, NetworkSet.NONE, NetworkSet.NONE, IdentityHeaders.WELL_KNOWN);
}
