package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestIds;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.ClientAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Writes the head of a request of the proxy itself. It takes the way of a client's head, so the application sees the same fields. */
public final class OwnRequest {
    /** Named in the access logs of applications. */
    private static final String USER_AGENT = "scrimp-health-check";

    private static final TlsSession TLS = new TlsSession("TLSv1.3", "");

    private OwnRequest() {}

    /**
     * A GET request in the form of HTTP/1.1 that ends its connection. Any thread.
     *
     * @param from the proxy's address, which stands for the client's
     * @param filters those of the application; only their changes to the header apply
     * @return null if path or host are not valid
     */
    public static byte @Nullable [] head(
            String path, String host, SiteSpec site, InetAddress from, @Nullable FilterChain filters) {
        byte[] asked = ("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nUser-Agent: " + USER_AGENT
                        + "\r\nAccept: */*\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII);
        RequestHead head = new RequestHead();
        if (head.parse(asked, asked.length, LimitSpec.defaults()) != null) {
            return null;
        }
        RequestFacts facts = new RequestFacts();
        facts.take(head, new RequestIds(ThreadLocalRandom.current()));
        if (filters != null) {
            filters.editRequest(head, from, facts.requestEdits);
        }
        InetSocketAddress local = new InetSocketAddress(from, site.port());
        ClientPeer peer = new ClientPeer(
                new ClientAddresses(local, local, false),
                from,
                ClientPeer.literal(from).getBytes(StandardCharsets.US_ASCII),
                local,
                site.secure() ? TLS : null);
        HeadBuffer out = new HeadBuffer();
        RequestWriter.write(head, peer, false, facts, true, out);
        return Arrays.copyOf(out.array(), out.length());
    }
}
