package io.scrimplb.membership.trust;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The certificate extension that contains a {@link Grant}: a small JSON object in a UTF8String. Unknown fields are
 * refused, because they might be limits.
 *
 * @param kind type of the certificate
 * @param grant for a member: everything, or a role without expiry. For a token: a role with expiry
 * @param credential the id by which it is revoked; empty for that of the certificate's own key
 */
record GrantExtension(Kind kind, Grant grant, String credential) {
    /** An arc below 2.25, where every UUID is a valid arc (ITU-T X.667, 7). This one is random. */
    static final String OID = "2.25.212827141082902902559184659398667506704";
    /** Most domains, port ranges and address ranges in one certificate, each. */
    static final int MAX_CLAIMS = 64;
    /** Largest certificate, bytes of DER. With long domains, a token has room for fewer of them. */
    static final int MAX_CERTIFICATE_BYTES = 8 * 1024;

    private static final int VERSION = 1;
    private static final int MAX_DOMAIN_CHARS = 253;
    /** End of the year 9999, in seconds since the epoch. */
    static final long MAX_SECOND = 253_402_300_799L;

    private static final Set<String> FIELDS =
            Set.of("v", "kind", "role", "domains", "ports", "addresses", "joins-until", "credential");
    private static final String LABEL = "[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?";
    private static final Pattern DOMAIN = Pattern.compile("(?:\\*\\.)?" + LABEL + "(?:\\." + LABEL + ")*");
    private static final Pattern PORTS = Pattern.compile("([1-9][0-9]{0,4})(?:-([1-9][0-9]{0,4}))?");
    /** Bytes of tag and length, for DER values of up to 127 and up to 65,535 bytes. */
    private static final int MIN_HEADER = 2;

    private static final int MAX_HEADER = 4;

    private static final JsonTrees MAPPER = new JsonTrees(StreamReadConstraints.builder()
            .maxDocumentLength(MAX_CERTIFICATE_BYTES)
            .maxNestingDepth(4)
            .maxStringLength(MAX_DOMAIN_CHARS + 1)
            .maxNameLength(32)
            .maxNumberLength(20)
            .build());

    /** Type of a certificate. */
    enum Kind {
        /** The certificate of a process in the cluster. */
        MEMBER("member"),
        /** The certificate of a join token. Its key signs certificates of members, which get its grant. */
        TOKEN("token");

        private final String label;

        Kind(String label) {
            this.label = label;
        }
    }

    GrantExtension(Kind kind, Grant grant) {
        this(kind, grant, "");
    }

    /** Why claims do not fit into a certificate, as the end of a sentence; empty if they do. */
    static Optional<String> broken(Claims claims) {
        if (claims.domains().size() > MAX_CLAIMS) {
            return Optional.of("has more than " + MAX_CLAIMS + " domains");
        }
        if (claims.ports().size() > MAX_CLAIMS) {
            return Optional.of("has more than " + MAX_CLAIMS + " ranges of ports");
        }
        if (claims.addresses().size() > MAX_CLAIMS) {
            return Optional.of("has more than " + MAX_CLAIMS + " ranges of addresses");
        }
        for (String domain : claims.domains()) {
            if (domain.length() > MAX_DOMAIN_CHARS || !DOMAIN.matcher(domain).matches()) {
                return Optional.of("has a domain that is not a lower-case host name or *.HOST");
            }
        }
        return Optional.empty();
    }

    /** The content of the extension, in DER. */
    byte[] encoded() {
        ObjectNode json = MAPPER.createObjectNode();
        json.put("v", VERSION);
        json.put("kind", kind.label);
        grant.role().ifPresent(role -> {
            json.put("role", label(role));
            ArrayNode domains = json.putArray("domains");
            grant.claims().domains().forEach(domains::add);
            ArrayNode ports = json.putArray("ports");
            grant.claims().ports().forEach(range -> ports.add(range.toString()));
            if (!grant.claims().addresses().isEmpty()) {
                ArrayNode addresses = json.putArray("addresses");
                grant.claims().addresses().forEach(range -> addresses.add(range.toString()));
            }
        });
        grant.joinsUntil().ifPresent(until -> json.put("joins-until", until.getEpochSecond()));
        if (!credential.isEmpty()) {
            json.put("credential", credential);
        }
        try {
            String text = MAPPER.writeValueAsString(json);
            return DerWriter.bytesOf(writer -> writer.utf8(text));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write a grant", e);
        }
    }

    /**
     * Reads the extension of a certificate; empty if there is none.
     *
     * @throws TrustException if it is malformed or has a later version
     */
    static Optional<GrantExtension> of(X509Certificate certificate) throws TrustException {
        byte[] value = certificate.getExtensionValue(OID);
        if (value == null) {
            return Optional.empty();
        }
        return Optional.of(read(content(content(value, DerWriter.OCTET_STRING), DerWriter.UTF8_STRING)));
    }

    private static GrantExtension read(byte[] text) throws TrustException {
        JsonNode json;
        try {
            json = MAPPER.readTree(text);
        } catch (IOException e) {
            throw malformed("is not JSON");
        }
        if (!json.isObject() || !json.path("v").isInt()) {
            throw malformed("has no version");
        }
        if (json.path("v").intValue() != VERSION) {
            throw malformed("is of version " + json.path("v").intValue() + ", ours is " + VERSION
                    + "; upgrade the older of the two members");
        }
        Set<String> fields = new TreeSet<>();
        json.fieldNames().forEachRemaining(fields::add);
        if (!FIELDS.containsAll(fields)) {
            throw malformed("has unknown fields");
        }
        Kind kind = kind(json.path("kind"));
        boolean limited = fields.contains("role");
        if (limited != fields.contains("domains") || limited != fields.contains("ports")) {
            throw malformed("has a role without claims, or claims without a role");
        }
        if (fields.contains("addresses") && (!limited || json.path("addresses").isEmpty())) {
            throw malformed("has addresses without a role, or an empty list of them");
        }
        boolean ends = fields.contains("joins-until");
        if (kind == Kind.TOKEN ? !limited || !ends : ends) {
            throw malformed("has an expiry although it is not a token, or has none although it is");
        }
        Grant grant = limited
                ? new Grant(
                        Optional.of(role(json.path("role"))),
                        claims(json),
                        ends ? Optional.of(until(json.path("joins-until"))) : Optional.empty())
                : Grant.FULL;
        String credential = json.path("credential").asText();
        if (json.has("credential") && !CredentialRef.isId(credential)) {
            throw malformed("has a malformed credential");
        }
        return new GrantExtension(kind, grant, credential);
    }

    private static Kind kind(JsonNode json) throws TrustException {
        for (Kind kind : Kind.values()) {
            if (kind.label.equals(json.textValue())) {
                return kind;
            }
        }
        throw malformed("is of an unknown kind");
    }

    private static Role role(JsonNode json) throws TrustException {
        for (Role role : Role.values()) {
            if (label(role).equals(json.textValue())) {
                return role;
            }
        }
        throw malformed("has an unknown role");
    }

    private static String label(Role role) {
        return switch (role) {
            case LOAD_BALANCER -> "load-balancer";
            case BACKEND -> "backend";
        };
    }

    private static Claims claims(JsonNode json) throws TrustException {
        List<PortRange> ports = new ArrayList<>();
        for (String range : strings(json.path("ports"))) {
            ports.add(range(range));
        }
        List<AddressRange> addresses = new ArrayList<>();
        if (json.has("addresses")) {
            for (String range : strings(json.path("addresses"))) {
                addresses.add(AddressRange.parse(range).orElseThrow(() -> malformed("has a malformed address")));
            }
        }
        Claims claims = new Claims(strings(json.path("domains")), ports, addresses);
        Optional<String> broken = broken(claims);
        if (broken.isPresent()) {
            throw malformed(broken.get());
        }
        return claims;
    }

    private static List<String> strings(JsonNode json) throws TrustException {
        List<String> strings = new ArrayList<>();
        for (JsonNode element : json) {
            if (!element.isTextual()) {
                throw malformed("has a claim that is not a string");
            }
            strings.add(element.textValue());
        }
        if (!json.isArray()) {
            throw malformed("has claims that are not a list");
        }
        return strings;
    }

    private static PortRange range(String text) throws TrustException {
        var matcher = PORTS.matcher(text);
        if (!matcher.matches()) {
            throw malformed("has a malformed port");
        }
        try {
            int first = Integer.parseInt(matcher.group(1));
            return new PortRange(first, matcher.group(2) == null ? first : Integer.parseInt(matcher.group(2)));
        } catch (IllegalArgumentException e) {
            throw malformed("has ports out of range");
        }
    }

    private static Instant until(JsonNode json) throws TrustException {
        if (!json.isIntegralNumber()
                || !json.canConvertToLong()
                || json.longValue() < 0
                || json.longValue() > MAX_SECOND) {
            throw malformed("has a malformed expiry");
        }
        return Instant.ofEpochSecond(json.longValue());
    }

    /** The content of a DER value. Valid only if encoding it again gives the same bytes. */
    private static byte[] content(byte[] der, int tag) throws TrustException {
        for (int header = MIN_HEADER; header <= Math.min(MAX_HEADER, der.length); header++) {
            byte[] content = Arrays.copyOfRange(der, header, der.length);
            if (Arrays.equals(DerWriter.bytesOf(writer -> writer.value(tag, content)), der)) {
                return content;
            }
        }
        throw malformed("is not in DER");
    }

    private static TrustException malformed(String what) {
        return new TrustException(TrustException.Reason.MALFORMED, "the grant in its certificate " + what);
    }
}
