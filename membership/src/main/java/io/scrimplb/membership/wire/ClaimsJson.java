package io.scrimplb.membership.wire;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.JsonBinding;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts a join token's restrictions ({@code Claims}) to and from JSON, as in {@code
 * {"domains":["*.example.com"],"ports":["443","8000-8999"],"addresses":["10.0.0.0/24"]}}. The addresses are omitted if
 * there are none.
 */
public final class ClaimsJson {
    private static final Pattern RANGE = Pattern.compile("([0-9]{1,5})(?:-([0-9]{1,5}))?");

    private static final Pattern LABEL = Pattern.compile("[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?");

    private ClaimsJson() {}

    /**
     * Returns a copy of {@code binding} that also converts {@link Claims}. Claims are validated in the same way as in
     * {@link #read}.
     */
    public static JsonBinding addTo(JsonBinding binding) {
        return binding.with(Claims.class, JsonNode.class, ClaimsJson::toTree, ClaimsJson::fromTree);
    }

    /** Adds the allowed domains, ports and addresses of {@code claims} to {@code json}. */
    public static void write(Claims claims, ObjectNode json) {
        json.setAll(toTree(claims));
    }

    /** Parses a token's restrictions. Null input means {@link Claims#UNLIMITED}. Returns empty for malformed input. */
    public static Optional<Claims> read(@Nullable JsonNode json) {
        try {
            return Optional.of(json == null || json.isNull() ? Claims.UNLIMITED : fromTree(json));
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static ObjectNode toTree(Claims claims) {
        return JsonBinding.STANDARD.toTree(texts(claims));
    }

    /** Returns the allowed domains, ports and addresses as the strings that appear in JSON. */
    public static Texts texts(Claims claims) {
        return new Texts(claims.domains(), texts(claims.ports()), texts(claims.addresses()));
    }

    private static List<String> texts(List<?> ranges) {
        return ranges.stream().map(Object::toString).toList();
    }

    private static Claims fromTree(JsonNode json) {
        WireLimits.require(!json.path("addresses").isNull(), "the addresses are not a list");
        Texts texts = JsonBinding.STANDARD.fromTree(json, Texts.class);
        WireLimits.require(
                texts.domains().size() <= WireLimits.CLAIMS
                        && texts.ports().size() <= WireLimits.CLAIMS
                        && texts.addresses().size() <= WireLimits.CLAIMS,
                "too many claims");
        for (String domain : texts.domains()) {
            WireLimits.require(domain.equals(Claims.ANY_DOMAIN) || isDomain(domain), "invalid domain");
        }
        return new Claims(
                texts.domains(),
                texts.ports().stream().map(ClaimsJson::portRange).toList(),
                texts.addresses().stream().map(ClaimsJson::addressRange).toList());
    }

    private static PortRange portRange(String text) {
        Matcher matcher = RANGE.matcher(text);
        WireLimits.require(matcher.matches(), "invalid port range");
        int first = Integer.parseInt(matcher.group(1));
        return new PortRange(first, matcher.group(2) == null ? first : Integer.parseInt(matcher.group(2)));
    }

    private static AddressRange addressRange(String text) {
        return AddressRange.parse(text).orElseThrow(() -> new IllegalArgumentException("invalid address range"));
    }

    /**
     * A token's allowed domains, ports and addresses as strings. For {@code domains} and {@code ports}, an empty list
     * means no restriction. Both fields are therefore required in JSON, so that omitting one cannot accidentally allow
     * everything.
     */
    public record Texts(
            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> ports,
            @JsonInclude(NON_DEFAULT) List<String> addresses) {}

    /** Returns whether the string is a lower-case host name, optionally prefixed with {@code *.}, or an IP address. */
    private static boolean isDomain(String domain) {
        if (domain.startsWith("[")) {
            return IpLiteral.parseHost(domain).isPresent();
        }
        if (domain.length() > WireLimits.DOMAIN_CHARS) {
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
