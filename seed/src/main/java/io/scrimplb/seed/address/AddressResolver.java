package io.scrimplb.seed.address;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.seed.Environment;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Finds the address that this member publishes. Thread-safe. The EC2 resolver may block for a few seconds; the other
 * resolvers do not block.
 */
public interface AddressResolver {
    /** The values that {@link #parse} accepts, for messages. */
    String FORMS = "auto, ipv4, ipv6, interface:NAME, static:ADDR, ec2, dummy";

    /**
     * Returns the current address.
     *
     * @throws AddressException if this machine currently has no suitable address
     */
    InetAddress resolve() throws AddressException;

    /**
     * Returns the resolver with the given name, using this process's environment; see {@link #parse(String,
     * Supplier)}.
     */
    static AddressResolver parse(String text) throws AddressException {
        return parse(text, () -> new InstanceMetadata(Environment.system()));
    }

    /**
     * Returns the resolver with the given case-insensitive name.
     *
     * @param instance creates the client for the EC2 resolver
     * @throws AddressException if there is no such resolver
     */
    static AddressResolver parse(String text, Supplier<InstanceMetadata> instance) throws AddressException {
        String trimmed = text.strip();
        int colon = trimmed.indexOf(':');
        String kind = (colon < 0 ? trimmed : trimmed.substring(0, colon)).toLowerCase(Locale.ROOT);
        String argument = colon < 0 ? "" : trimmed.substring(colon + 1).strip();
        boolean argumentWanted = kind.equals("interface") || kind.equals("static");
        if (argumentWanted == argument.isEmpty()) {
            throw unknown(text);
        }
        return switch (kind) {
            case "auto" -> HostAddresses::auto;
            case "ipv4" -> HostAddresses::ipv4;
            case "ipv6" -> HostAddresses::ipv6;
            case "interface" -> () -> HostAddresses.ofInterface(argument);
            case "static" -> fixed(argument);
            case "ec2" -> {
                InstanceMetadata metadata = instance.get();
                yield () -> ec2(metadata);
            }
            case "dummy" -> fixed("127.0.0.1");
            default -> throw unknown(text);
        };
    }

    private static AddressResolver fixed(String literal) throws AddressException {
        InetAddress address = IpLiteral.parse(literal)
                .orElseThrow(() -> new AddressException(
                        "resolver static:" + literal + " needs an IPv4 or IPv6 address, like static:203.0.113.7"));
        return () -> address;
    }

    private static InetAddress ec2(InstanceMetadata metadata) throws AddressException {
        try {
            for (String path : List.of("public-ipv4", "local-ipv4", "ipv6")) {
                Optional<InetAddress> address = metadata.get(path).flatMap(IpLiteral::parse);
                if (address.isPresent()) {
                    return address.get();
                }
            }
        } catch (IOException e) {
            throw new AddressException(
                    "resolver ec2: " + e.getMessage() + "; outside EC2, set the resolver to 'auto' or 'static:ADDR'",
                    e);
        }
        throw new AddressException(
                "resolver ec2: the instance metadata has no address; set the resolver to 'auto' or 'static:ADDR'");
    }

    private static AddressException unknown(String text) {
        return new AddressException("unknown resolver '" + text + "': use one of " + FORMS);
    }
}
