package io.scrimplb.proxy.udp;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.port.DatagramState;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a UDP flow, saved for a replacement process.
 *
 * @param peer the destination address of replies
 * @param socket the source address of replies
 * @param lasting whether the client kept sending after its first request
 */
record SavedFlow(FlowKey key, InetSocketAddress peer, InetSocketAddress socket, boolean lasting, Route route) {
    /** The first line of the serialized form. It is followed by one line per flow. */
    private static final String FORMAT = "udp-flows 1";

    private static final int FIELDS = 9;

    private static final Logger log = LoggerFactory.getLogger(SavedFlow.class);

    /**
     * The saved state of a flow's link to its endpoint.
     *
     * @param member the cluster member that runs the endpoint, or empty if unknown
     * @param number see {@link Dialer#link}
     * @param descriptor the file descriptor of the socket to the endpoint, or -1 if there is none
     */
    record Route(InetSocketAddress endpoint, String member, long number, int descriptor) {
        /**
         * Returns whether {@code other} is the endpoint that the flow used in the previous process. Tunnel addresses
         * can differ between processes, so tunneled endpoints are compared by backend, host and port.
         */
        boolean leadsTo(Endpoint other) {
            InetAddress host = other.address().getAddress();
            return TunnelAddress.is(endpoint.getAddress()) && TunnelAddress.is(host)
                    ? other.key().member().equals(member)
                            && other.address().getPort() == endpoint.getPort()
                            && TunnelAddress.hostOf(host) == TunnelAddress.hostOf(endpoint.getAddress())
                    : other.address().equals(endpoint);
        }
    }

    static DatagramState describe(List<SavedFlow> flows) {
        StringJoiner lines = new StringJoiner("\n").add(FORMAT);
        List<Integer> descriptors = new ArrayList<>();
        for (SavedFlow flow : flows) {
            Route route = flow.route;
            lines.add(String.join(
                    " ",
                    text(flow.key.client()),
                    text(flow.key.local()),
                    text(flow.peer),
                    text(flow.socket),
                    String.valueOf(flow.lasting),
                    text(route.endpoint),
                    String.valueOf(route.number),
                    String.valueOf(route.descriptor >= 0),
                    URLEncoder.encode(route.member, StandardCharsets.UTF_8)));
            if (route.descriptor >= 0) {
                descriptors.add(route.descriptor);
            }
        }
        return new DatagramState(lines.toString(), descriptors);
    }

    /** Parses the saved flows. Returns an empty list if the format is not recognized. */
    static List<SavedFlow> read(DatagramState state) {
        List<String> lines = state.description().lines().toList();
        if (lines.isEmpty() || !lines.get(0).equals(FORMAT)) {
            return List.of();
        }
        List<SavedFlow> flows = new ArrayList<>();
        Iterator<Integer> descriptors = state.descriptors().iterator();
        try {
            for (String line : lines.subList(1, lines.size())) {
                String[] field = line.split(" ", FIELDS);
                Route route = new Route(
                        address(field[5]),
                        URLDecoder.decode(field[8], StandardCharsets.UTF_8),
                        Long.parseLong(field[6]),
                        Boolean.parseBoolean(field[7]) ? descriptors.next() : -1);
                flows.add(new SavedFlow(
                        new FlowKey(address(field[0]), address(field[1])),
                        address(field[2]),
                        address(field[3]),
                        Boolean.parseBoolean(field[4]),
                        route));
            }
        } catch (UnknownHostException | RuntimeException e) {
            log.warn(
                    "some UDP flows cannot be taken over from the previous process, because their saved"
                            + " state is invalid ({}); each affected client's next datagram starts a new flow",
                    e.toString());
        }
        return flows;
    }

    private static String text(InetSocketAddress address) {
        return HexFormat.of().formatHex(address.getAddress().getAddress()) + ':' + address.getPort();
    }

    private static InetSocketAddress address(String text) throws UnknownHostException {
        int colon = text.indexOf(':');
        return new InetSocketAddress(
                InetAddress.getByAddress(HexFormat.of().parseHex(text, 0, colon)),
                Integer.parseInt(text.substring(colon + 1)));
    }
}
