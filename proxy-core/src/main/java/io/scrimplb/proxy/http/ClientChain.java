package io.scrimplb.proxy.http;

import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The addresses by which rules judge a request. A private client that is not a trusted proxy may be a proxy all the same,
 * such as cloudflared, and its visitors must not inherit its address. Anybody can forge the addresses that it forwards,
 * so they can only take access away.
 *
 * @param client the result of {@link ForwardedClient#of}
 * @param visitors the addresses that a private client has forwarded, with 0.0.0.0 for a value that cannot be read
 * @param onRefusal is given the client when a visitor fails a rule that the client has passed
 */
public record ClientChain(InetAddress client, List<InetAddress> visitors, Consumer<InetAddress> onRefusal) {
    /** Carries the visitors to a child load balancer, which gets no other header that names them. */
    public static final String HEADER = "Scrimp-Visitors";

    private static final String LOWER_CASE_HEADER = HEADER.toLowerCase(Locale.ROOT);

    /** Bounds the work for each rule. Any further addresses count as one that cannot be read. */
    private static final int MAX_VISITORS = 16;

    private static final Pattern SEPARATOR = Pattern.compile("[,;]");

    /** The ranges from which a proxy on this machine, in its LAN or in its VPN connects. */
    private static final NetworkSet PRIVATE = NetworkSet.parse(List.of(
            "127.0.0.0/8",
            "10.0.0.0/8",
            "172.16.0.0/12",
            "192.168.0.0/16",
            "100.64.0.0/10",
            "169.254.0.0/16",
            "::1",
            "fc00::/7",
            "fe80::/10"));

    /** Returns the chain of a client that has forwarded no address. */
    public static ClientChain of(InetAddress client) {
        return new ClientChain(client, List.of(), proxy -> {});
    }

    /**
     * Reads the visitors from all headers that name a client, because we cannot know which of them the proxy has written.
     *
     * @param trusted the trusted proxies, which are neither suspected nor counted as visitors
     */
    public static List<InetAddress> visitorsOf(InetAddress client, RequestHead head, NetworkSet trusted) {
        if (!head.namesClient || !PRIVATE.contains(client) || trusted.contains(client)) {
            return List.of();
        }
        List<String> entries = new ArrayList<>();
        for (int i = 0; i < head.lines.count; i++) {
            int kind = head.lines.kind[i];
            if (kind == HeaderField.X_FORWARDED_FOR || HeaderField.namesClient(kind)) {
                entries.addAll(List.of(head.value(i).split(",", -1)));
            }
        }
        for (String line : head.values("forwarded")) {
            // Quotes are ignored, so that a visitor cannot hide the proxy's entry behind one that it leaves open.
            for (String pair : SEPARATOR.split(line, -1)) {
                String[] nameAndValue = pair.split("=", 2);
                if (nameAndValue.length == 2 && nameAndValue[0].strip().equalsIgnoreCase("for")) {
                    entries.add(nameAndValue[1]);
                }
            }
        }
        List<InetAddress> visitors = parse(entries);
        visitors.removeIf(visitor -> visitor.equals(client) || (trusted.contains(visitor) && !isUnknown(visitor)));
        return visitors;
    }

    /** Returns the visitors that a parent load balancer has sent in {@link #HEADER}. */
    public static List<InetAddress> visitorsFromParent(RequestHead head) {
        String value = head.firstValue(LOWER_CASE_HEADER);
        return value == null ? List.of() : parse(List.of(value.split(",", -1)));
    }

    private static List<InetAddress> parse(List<String> entries) {
        List<InetAddress> addresses = new ArrayList<>();
        entries.stream().limit(MAX_VISITORS).map(ForwardedClient::parse).forEach(addresses::add);
        if (entries.size() > MAX_VISITORS) {
            addresses.add(ForwardedClient.UNKNOWN);
        }
        return addresses;
    }

    /** Returns whether a visitor stands for a value that cannot be read. */
    public static boolean isUnknown(InetAddress visitor) {
        return visitor.isAnyLocalAddress();
    }

    public boolean hasVisitors() {
        return !visitors.isEmpty();
    }

    /**
     * Returns whether the visitors pass a rule that the client has passed.
     *
     * @param namesClient whether the rule names exactly the client. The operator then means that machine, whomever it
     *     serves. Loopback does not count, because it names every program of this machine
     */
    public boolean visitorsPass(Predicate<InetAddress> rule, boolean namesClient) {
        boolean pass = (namesClient && !client.isLoopbackAddress())
                || visitors.stream().allMatch(rule);
        if (!pass) {
            onRefusal.accept(client);
        }
        return pass;
    }

    /** Returns the address for a service that has rules of its own: the client's, unless a visitor is not private. */
    public InetAddress addressForService() {
        return visitors.stream().allMatch(PRIVATE::contains) ? client : ForwardedClient.UNKNOWN;
    }

    /** Returns the value of {@link #HEADER}. */
    public String headerValue() {
        return visitors.stream().map(ClientAddresses::text).collect(Collectors.joining(","));
    }
}
