package io.scrimplb.proxy.exchange;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.channel.Channel;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.TrustedNetworks;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The client at the other end of a connection, as applications and logs learn of it.
 *
 * @param addresses both ends of the connection, for the PROXY header
 * @param inet the client's address
 * @param address the client's address as text
 * @param local the address and port that the client connected to
 * @param tls null in clear text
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
        return new ClientPeer(known, remote, literal(remote).getBytes(US_ASCII), address(known.local()), tls);
    }

    public boolean secure() {
        return tls != null;
    }

    /**
     * Whether to believe the forwarding headers of its requests. If a PROXY header named the client, the client must be trusted, not
     * the peer that sent the header.
     */
    boolean trusted(TrustedNetworks networks) {
        return !addresses.anonymous() && networks.contains(inet);
    }

    /** The address and port that the client connected to, in the form of a {@code Host} header. */
    public byte[] localAuthority() {
        String host = literal(local.getAddress());
        return ((host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + local.getPort()).getBytes(US_ASCII);
    }

    /** A connection that was just reset no longer has addresses. Nobody reads the replacement. */
    private static InetSocketAddress address(@Nullable InetSocketAddress known) {
        return known != null ? known : new InetSocketAddress(0);
    }

    static String literal(InetAddress address) {
        String text = address.getHostAddress();
        int zone = text.indexOf('%');
        return zone < 0 ? text : text.substring(0, zone);
    }
}
