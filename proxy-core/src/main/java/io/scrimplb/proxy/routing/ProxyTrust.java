package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.IdentityHeaders;
import io.scrimplb.proxy.transport.TrustedNetworks;

/**
 * Specifies which proxies in front of this one are trusted, and which headers they may supply. Immutable.
 *
 * @param forwarding the proxies that may report a client's address in forwarding headers or a PROXY header
 * @param identity the proxies that may report an authenticated user
 * @param identityHeaders the headers that name an authenticated user; they are removed from the requests of untrusted
 *     senders
 */
public record ProxyTrust(TrustedNetworks forwarding, TrustedNetworks identity, IdentityHeaders identityHeaders) {
    /** Trusts no proxy. */
    public static final ProxyTrust NONE =
            new ProxyTrust(TrustedNetworks.NONE, TrustedNetworks.NONE, IdentityHeaders.WELL_KNOWN);
}
