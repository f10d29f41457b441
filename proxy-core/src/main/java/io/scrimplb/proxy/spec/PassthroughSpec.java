package io.scrimplb.proxy.spec;

import java.util.Locale;

/**
 * Relays the TLS connections for a host to an upstream without decrypting them.
 *
 * <p>If several passthroughs or ordinary routes match a host, the most specific wins: an exact name before a wildcard,
 * and a longer wildcard before a shorter one. In a tie, the passthrough wins, even if the proxy has a certificate for
 * the host.
 *
 * <p>If a client encrypts its ClientHello (ECH), only the unencrypted outer name can be matched.
 *
 * @param listener the name of the {@link HttpListenerSpec}, which must use TLS
 * @param host an exact name, {@code *.example.com} (the star matches one or more labels) or {@code *}, which also
 *     matches clients that name no host; converted to lower case
 * @param upstream the name of the {@link UpstreamSpec}
 */
public record PassthroughSpec(String listener, String host, String upstream) {
    public PassthroughSpec {
        host = host.toLowerCase(Locale.ROOT);
    }
}
