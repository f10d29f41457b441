package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.IdentityHeaders;
import io.scrimplb.proxy.transport.TrustedNetworks;

/**
 * Specifies which proxies in front of this one are trusted, and which headers they may supply. Immutable.
 *
 * @param forwarding the proxies whose forwarding headers and PROXY headers count
 * @param identity the proxies that may send the identity headers
 * @param identityHeaders the headers that are removed from the requests of everybody else
 */
public record ProxyTrust(TrustedNetworks forwarding, TrustedNetworks identity, IdentityHeaders identityHeaders) {
    /** Trusts no proxy. */
    public static final ProxyTrust NONE =
            new ProxyTrust(TrustedNetworks.NONE, TrustedNetworks.NONE, IdentityHeaders.WELL_KNOWN);
}
