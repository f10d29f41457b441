package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Parses the flags of {@code scrimp token create}, which restrict a token. For invalid input, all methods throw an
 * {@link IllegalArgumentException} with a one-line message.
 */
public final class TokenFlags {
    /** Allows all domains. */
    public static final List<String> ANY_DOMAIN = List.of();
    /**
     * Allows all ports. This must not be an empty list, because a token that lists no restrictions is treated as fully
     * trusted.
     */
    public static final List<PortRange> ANY_PORT = List.of(PortRange.ALL);

    private static final ScalarType<Duration> TTL =
            ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(10 * 365));

    private TokenFlags() {}

    /** Parses domains separated by commas; {@code *} allows all. */
    public static List<String> domains(String text) {
        Set<String> domains = new LinkedHashSet<>();
        for (String domain : elements(text)) {
            if (domain.equals(Claims.ANY_DOMAIN)) {
                return ANY_DOMAIN;
            }
            domains.add(NetworkTypes.DOMAIN_OR_ADDRESS.parseFlag(domain));
        }
        return List.copyOf(domains);
    }

    /** Parses ports and ranges separated by commas. */
    public static List<PortRange> ports(String text) {
        Set<PortRange> ports = new LinkedHashSet<>();
        for (String port : elements(text)) {
            ports.add(NetworkTypes.PORT_RANGE.parseFlag(port));
        }
        return List.copyOf(ports);
    }

    /** Parses IP addresses and networks separated by commas. */
    public static List<AddressRange> addresses(String text) {
        Set<AddressRange> addresses = new LinkedHashSet<>();
        for (String address : elements(text, "; omit the flag to allow only the address of the backend")) {
            addresses.add(NetworkTypes.network(address)
                    .orElseThrow(() -> new IllegalArgumentException(
                            "must be an address or a network such as 10.0.0.7 or 10.0.0.0/24, not "
                                    + QuotedText.quote(address))));
        }
        return List.copyOf(addresses);
    }

    /** Parses the flags that restrict a token to certain domains, ports and addresses. */
    public static Claims claims(Optional<String> domains, Optional<String> ports, Optional<String> addresses) {
        return new Claims(
                domains.map(TokenFlags::domains).orElse(ANY_DOMAIN),
                ports.map(TokenFlags::ports).orElse(ANY_PORT),
                addresses.map(TokenFlags::addresses).orElse(List.of()));
    }

    /** Validates the name of an invitation or join token. An empty name is allowed. */
    public static void checkName(String name) {
        if (!name.matches("|[A-Za-z0-9][A-Za-z0-9._-]{0,63}")) {
            throw new IllegalArgumentException("the name must consist of 1 to 64 letters, digits and . _ -");
        }
    }

    /** Parses the role of an invitation. */
    public static Role memberRole(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "backend" -> Role.BACKEND;
            case "lb", "load-balancer" -> Role.LOAD_BALANCER;
            default ->
                throw new IllegalArgumentException("unknown role " + QuotedText.quote(text) + "; use backend or lb");
        };
    }

    /** Parses addresses of load balancers, {@code host} or {@code host:port}, separated by commas. */
    public static List<Seed> hosts(String text) {
        return elements(text, "; omit the flag to use the addresses that the load balancers advertise").stream()
                .map(host -> Seed.parse(NetworkTypes.HOST_OPTIONAL_PORT.parseFlag(host), Seed.DEFAULT_PORT))
                .toList();
    }

    /** Parses the time for which the token is valid, from 1 s to 10 years. */
    public static Duration ttl(String text) {
        return TTL.parseFlag(text);
    }

    /**
     * Splits a comma-separated list. Empty input is rejected, because it may come from an unset shell variable and must
     * not mean "allow everything".
     */
    private static List<String> elements(String text) {
        return elements(text, "; omit the flag to allow all");
    }

    private static List<String> elements(String text, String ifEmpty) {
        List<String> elements = new ArrayList<>();
        for (String element : text.split(",", -1)) {
            if (element.isBlank()) {
                throw new IllegalArgumentException(
                        text.isBlank()
                                ? "is empty" + ifEmpty
                                : QuotedText.quote(text) + " has an empty element; remove the extra comma");
            }
            elements.add(element.strip());
        }
        return elements;
    }
}
