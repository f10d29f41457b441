package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.io.IpLiteral;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The JSON form of {@link Claims}, as in {@code {"domains":["*.example.com"],"ports":["443","8000-8999"]}}. An empty list
 * of domains or ports means no restriction. Both are therefore required, so that omitting one cannot allow everything.
 */
record ClaimsJson(
        @JsonProperty(required = true) List<String> domains,
        @JsonProperty(required = true) List<String> ports,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<AddressRange> addresses) {
    private static final int MAX_DOMAIN_CHARS = 253;
    private static final Pattern RANGE = Pattern.compile("([0-9]{1,5})(?:-([0-9]{1,5}))?");

    private static final Pattern LABEL = Pattern.compile("[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?");

    static ClaimsJson of(Claims claims) {
        return new ClaimsJson(
                claims.domains(),
                claims.ports().stream().map(PortRange::toString).toList(),
                claims.addresses());
    }

    Claims toClaims() {
        if (Stream.of(domains, ports, addresses).anyMatch(list -> list.size() > Claims.MAX_ENTRIES)) {
            throw new IllegalArgumentException("too many claims");
        }
        if (!domains.stream().allMatch(domain -> domain.equals(Claims.ANY_DOMAIN) || isDomain(domain))) {
            throw new IllegalArgumentException("invalid domain");
        }
        return new Claims(domains, ports.stream().map(ClaimsJson::portRange).toList(), addresses);
    }

    private static PortRange portRange(String text) {
        Matcher matcher = RANGE.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid port range");
        }
        int first = Integer.parseInt(matcher.group(1));
        return new PortRange(first, matcher.group(2) == null ? first : Integer.parseInt(matcher.group(2)));
    }

    /** Returns whether the string is a lower-case host name, optionally prefixed with {@code *.}, or an IP address. */
    private static boolean isDomain(String domain) {
        if (domain.startsWith("[")) {
            return IpLiteral.parseHost(domain).isPresent();
        }
        if (domain.length() > MAX_DOMAIN_CHARS) {
            return false;
        }
        String host = domain.startsWith("*.") ? domain.substring(2) : domain;
        for (String label : host.split("\\.", -1)) {
            if (!LABEL.matcher(label).matches()) {
                return false;
            }
        }
        return true;
    }
}
