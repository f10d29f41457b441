package io.scrimplb.proxy.exchange;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.channel.Channel;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The client of a connection, as reported to applications and in logs.
 *
 * @param addresses both ends of the connection, for the PROXY header
 * @param inet the client's address
 * @param address the client's address as text
 * @param local the address and port that the client connected to
 * @param tls the TLS session, or null for a plaintext connection
 */
public record ClientPeer(
        ClientAddresses addresses,
        InetAddress inet,
        byte[] address,
        InetSocketAddress local,
        @Nullable TlsSession tls) {
    public static ClientPeer of(Channel channel, @Nullable TlsSession tls) {
        ClientAddresses known = ClientAddresses.of(channel);
        InetAddress remote = address(known.client()).getAddress();
        return new ClientPeer(
                known, remote, ClientAddresses.text(remote).getBytes(US_ASCII), address(known.local()), tls);
    }

    public boolean secure() {
        return tls != null;
    }

    /**
     * Returns whether this client's forwarding headers are trusted, based on its address. With the PROXY protocol, the
     * address comes from the PROXY header.
     */
    boolean trusted(NetworkSet networks) {
        return !addresses.anonymous() && networks.contains(inet);
    }

    /** Returns the address and port that the client connected to, formatted as a {@code Host} value. */
    public byte[] localAuthority() {
        String host = ClientAddresses.text(local.getAddress());
        return ((host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + local.getPort()).getBytes(US_ASCII);
    }

    /**
     * Returns the address, or a dummy if it is null. The dummy is harmless: only a connection that has already been
     * reset lacks an address, and no request is served on it.
     */
    private static InetSocketAddress address(@Nullable InetSocketAddress known) {
        return known != null ? known : new InetSocketAddress(0);
    }
}
