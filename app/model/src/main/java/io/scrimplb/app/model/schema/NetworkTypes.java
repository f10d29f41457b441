package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.io.Authority;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.DomainName;
import io.scrimplb.proxy.transport.address.IpNetwork;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Types for ports, addresses and domains. Host names are never resolved. */
public final class NetworkTypes {
    /** Maximum length of a domain name (RFC 1035, section 2.3.4). */
    private static final int MAX_DOMAIN_CHARACTERS = 253;

    private static final int HIGHEST_PORT = 65535;
    private static final Pattern DIGITS = Pattern.compile("[0-9]{1,5}");
    private static final Pattern RANGE = Pattern.compile("([0-9]{1,5}) ?- ?([0-9]{1,5})");
    private static final String LABEL = "[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?";

    /** The repeated group is possessive, because a greedy one would overflow the stack on a long value. */
    private static final Pattern HOST = Pattern.compile(LABEL + "(?:\\." + LABEL + ")*+");

    /** Clients take such a host for an IPv4 address, and rewrite or reject it unless it is in the usual notation. */
    private static final Pattern NUMERIC_HOST = Pattern.compile("(?:(?:\\*|[0-9]+|0x[0-9a-f]+)(?:\\.|$))+");

    private static final List<String> RESOLVERS =
            List.of("auto", "ipv4", "ipv6", "interface:NAME", "static:ADDR", "ec2", "dummy");

    public static final ScalarType<Integer> PORT = port(1);

    /** A port to listen on; 0 lets the system choose a free one. */
    public static final ScalarType<Integer> BIND_PORT = port(0);

    public static final ScalarType<PortRange> PORT_RANGE = new ScalarType<>("port or range", text -> {
        Matcher matcher = RANGE.matcher(text);
        if (!matcher.matches()) {
            int only = PORT.parse(text);
            return PortRange.of(only);
        }
        int first = PORT.parse(matcher.group(1));
        int last = PORT.parse(matcher.group(2));
        if (last < first) {
            throw new BadValueException(
                    "the range " + QuotedText.quote(text) + " ends before it starts; write " + last + "-" + first);
        }
        return new PortRange(first, last);
    });

    public static final ScalarType<InetAddress> ADDRESS = new ScalarType<>(
            "address",
            text -> literal(text)
                    .orElseThrow(() ->
                            new BadValueException("must be an IPv4 or IPv6 address such as 10.0.0.7 or fd00::7, not "
                                    + QuotedText.quote(text))));

    public static final ScalarType<HostPort> HOST_PORT = new ScalarType<>("host:port", text -> hostPort(text, PORT));

    /**
     * A host with an optional port. The value is kept as a string, because the default port depends on where it is
     * used.
     */
    public static final ScalarType<String> HOST_OPTIONAL_PORT = new ScalarType<>("host or host:port", text -> {
        if (!isHost(text)) {
            hostPort(text, PORT);
        }
        return text;
    });

    /** A host and port to listen on. The value {@code off} is parsed as empty. */
    public static final ScalarType<Optional<HostPort>> ADMIN_ADDRESS = new ScalarType<>(
            "host:port or off",
            text -> text.equalsIgnoreCase("off") ? Optional.empty() : Optional.of(hostPort(text, BIND_PORT)));

    public static final ScalarType<AddressRange> NETWORK = new ScalarType<>(
            "network",
            text -> network(text)
                    .orElseThrow(() -> new BadValueException(
                            "must be a network such as 10.0.0.0/8 or fd00::/8, not " + QuotedText.quote(text))));

    /** A domain name, or a wildcard such as {@code *.example.com}. */
    public static final ScalarType<String> DOMAIN = new ScalarType<>("domain", NetworkTypes::domain);

    /** A host that clients can request: a {@link #DOMAIN} or an IP address, which is normalized as in a URL. */
    public static final ScalarType<String> DOMAIN_OR_ADDRESS = new ScalarType<>("domain", text -> {
        Optional<InetAddress> address = text.contains(":") && !text.contains("%") ? literal(text) : Optional.empty();
        if (address.isPresent()) {
            return IpLiteral.toHost(address.get());
        }
        String host = domain(text);
        if (NUMERIC_HOST.matcher(host).matches() && literal(host).isEmpty()) {
            throw new BadValueException("must be a domain or an IP address, not " + QuotedText.quote(text)
                    + "; an IPv4 address has four numbers from 0 to 255 without leading zeros, such as 203.0.113.7");
        }
        return host;
    });

    /** A domain name without a wildcard. */
    public static final ScalarType<String> EXACT_DOMAIN = new ScalarType<>("host name", text -> {
        String name = domain(text);
        if (name.startsWith("*")) {
            throw new BadValueException("must be a single name without a wildcard (*), not " + QuotedText.quote(text));
        }
        return name;
    });

    /** The names of wildcard certificates, such as {@code *.example.com}. */
    public static final ScalarType<String> WILDCARD = new ScalarType<>("wildcard", text -> {
        if (!text.matches("\\*\\.[^.]+\\..+")) {
            throw new BadValueException("must be a wildcard such as *.example.com, not " + QuotedText.quote(text));
        }
        return domain(text);
    });

    public static final ListType<String> WILDCARDS = new ListType<>("wildcards", WILDCARD);

    /** A host name with an optional port, for the {@code Host} header. */
    public static final ScalarType<String> HOST_HEADER = new ScalarType<>("host name", text -> {
        Authority parts = Authority.split(text);
        String name = DIGITS.matcher(parts.port().orElse("")).matches() ? parts.host() : text;
        return EXACT_DOMAIN.parse(name) + text.substring(name.length());
    });

    public static final ScalarType<String> RESOLVER = new ScalarType<>(String.join(" | ", RESOLVERS), text -> {
        int colon = text.indexOf(':');
        String kind = (colon < 0 ? text : text.substring(0, colon)).toLowerCase(Locale.ROOT);
        String argument = colon < 0 ? "" : text.substring(colon + 1);
        return switch (kind) {
            case "interface" -> "interface:" + interfaceName(argument);
            case "static" -> "static:" + ADDRESS.parse(argument).getHostAddress();
            case "auto", "ipv4", "ipv6", "ec2", "dummy" -> {
                if (colon >= 0) {
                    throw new BadValueException(
                            "the resolver " + kind + " takes no argument; remove the colon and the text after it");
                }
                yield kind;
            }
            default -> throw unknownResolver(text, kind);
        };
    });

    private NetworkTypes() {}

    /** Parses a network or a single address as {@link IpNetwork#parse} does. Returns empty for any other text. */
    public static Optional<AddressRange> network(String text) {
        return IpNetwork.parse(text).map(network -> new AddressRange(network.address(), network.prefixLength()));
    }

    /** Returns whether the host is {@code localhost} or a loopback address. Performs no DNS lookup. */
    public static boolean isLoopback(String host) {
        return host.equalsIgnoreCase("localhost")
                || literal(host).filter(InetAddress::isLoopbackAddress).isPresent();
    }

    private static String interfaceName(String argument) throws BadValueException {
        if (argument.isBlank()) {
            throw new BadValueException("add the name of the interface, as in interface:eth0");
        }
        return argument;
    }

    private static BadValueException unknownResolver(String text, String kind) {
        String hint = Suggestion.closest(kind, List.of("auto", "ipv4", "ipv6", "interface", "static", "ec2", "dummy"))
                .map(found -> " (did you mean \"" + found + "\"?)")
                .orElse("; use one of " + String.join(", ", RESOLVERS));
        return new BadValueException("unknown resolver " + QuotedText.quote(text) + hint);
    }

    private static ScalarType<Integer> port(int lowest) {
        return new ScalarType<>(lowest == 0 ? "port (0: any free port)" : "port", text -> {
            if (DIGITS.matcher(text).matches()) {
                int port = Integer.parseInt(text);
                if (port >= lowest && port <= HIGHEST_PORT) {
                    return port;
                }
            }
            throw new BadValueException(
                    "must be a port from " + lowest + " to " + HIGHEST_PORT + ", not " + QuotedText.quote(text));
        });
    }

    /**
     * Parses an IP address, with or without brackets. Returns empty for any other text, including IPv4 addresses with
     * leading zeros, which could be read as octal.
     */
    private static Optional<InetAddress> literal(String text) {
        String bare = IpLiteral.withoutBrackets(text);
        return IpLiteral.parse(text).filter(address -> bare.contains(":") || bare.equals(address.getHostAddress()));
    }

    /** Returns the type of a host whose port is {@code defaultPort} unless it is written. */
    public static ScalarType<HostPort> hostWithDefaultPort(int defaultPort) {
        return new ScalarType<>(
                "host or host:port",
                text -> isHost(text)
                        ? new HostPort(IpLiteral.withoutBrackets(text), defaultPort)
                        : hostPort(text, PORT));
    }

    private static boolean isHost(String text) {
        return literal(text).isPresent()
                || HOST.matcher(IpLiteral.withoutBrackets(text).toLowerCase(Locale.ROOT))
                        .matches();
    }

    private static HostPort hostPort(String text, ScalarType<Integer> portType) throws BadValueException {
        Authority parts = Authority.split(text);
        if (parts.port().isEmpty() || !isHost(parts.host())) {
            throw new BadValueException(
                    "must be host:port such as 10.0.0.7:8080 or [fd00::7]:8080, not " + QuotedText.quote(text));
        }
        return new HostPort(parts.bareHost(), portType.parse(parts.port().get()));
    }

    private static String domain(String text) throws BadValueException {
        if (text.equals("*")) {
            throw new BadValueException("\"*\" is not a domain; remove the key to allow any host");
        }
        boolean wildcard = text.startsWith("*.");
        String name = wildcard ? text.substring(2) : text;
        if (name.endsWith(".")) {
            name = name.substring(0, name.length() - 1);
        }
        try {
            name = DomainName.toAscii(name).toLowerCase(Locale.ROOT);
        } catch (DomainName.NeedsAsciiException uncertain) {
            throw new BadValueException(QuotedText.quote(text) + " is refused: " + uncertain.getMessage());
        } catch (IllegalArgumentException bad) {
            name = "";
        }
        if (name.length() > MAX_DOMAIN_CHARACTERS || !HOST.matcher(name).matches()) {
            throw new BadValueException("must be a domain such as www.example.com or *.example.com, not "
                    + QuotedText.quote(text)
                    + domainAdvice(text));
        }
        return wildcard ? "*." + name : name;
    }

    private static String domainAdvice(String text) {
        if (text.strip().matches(".*[, ].*")) {
            return "; write several as a list, such as [a.example.com, b.example.com]";
        }
        if (text.matches("(.*://)?[^/]*[^/:]/.+")) {
            return "; leave out scheme, port and path. An application's path belongs in 'paths'";
        }
        return text.contains("/") || text.contains(":") ? "; leave out scheme, port and path" : "";
    }
}
