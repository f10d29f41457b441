package io.scrimplb.membership.trust;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import io.scrimplb.io.Json;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1UTF8String;
import org.jspecify.annotations.Nullable;

/**
 * A certificate extension that stores a {@link Grant} as JSON. Unknown fields are rejected, because they could be
 * restrictions added by a newer release.
 *
 * @param kind whether the certificate belongs to a join token or to a member
 * @param grant the permissions. A token's grant has a role and an expiry time. A member's grant never expires, and the
 *     role is optional
 * @param credential the id used for revocation, or empty to derive the id from the certificate's key
 */
record GrantExtension(Kind kind, Grant grant, String credential) {
    /** The extension's OID, formed from a random UUID under the arc 2.25 (ITU-T X.667, 7). */
    static final String OID = "2.25.212827141082902902559184659398667506704";
    /** Maximum length of each list in a certificate: domains, port ranges and address ranges. */
    static final int MAX_CLAIMS = 64;
    /** Maximum size of a DER-encoded certificate. A token with many long domain names can hit this limit. */
    static final int MAX_CERTIFICATE_BYTES = 8 * 1024;

    private static final int VERSION = 1;
    private static final int MAX_DOMAIN_CHARS = 253;
    /** End of the year 9999, in seconds since the epoch. */
    static final long MAX_SECOND = 253_402_300_799L;

    private static final String LABEL = "[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?";
    private static final Pattern DOMAIN = Pattern.compile("(?:\\*\\.)?" + LABEL + "(?:\\." + LABEL + ")*");
    private static final Pattern PORTS = Pattern.compile("([1-9][0-9]{0,4})(?:-([1-9][0-9]{0,4}))?");

    private static final ObjectReader MAPPER = Json.reader(StreamReadConstraints.builder()
            .maxDocumentLength(MAX_CERTIFICATE_BYTES)
            .maxNestingDepth(4)
            .maxStringLength(MAX_DOMAIN_CHARS + 1)
            .maxNameLength(32)
            .maxNumberLength(20));

    /** Type of a certificate. */
    enum Kind {
        /** The certificate of a process in the cluster. */
        MEMBER,
        /**
         * The certificate of a join token. Member certificates signed with the token's key get the token's permissions.
         */
        TOKEN
    }

    /** The extension's JSON content. For an unrestricted grant, the nullable fields are all null. */
    private record Fields(
            int v,
            Kind kind,
            @Nullable Role role,
            @Nullable List<String> domains,
            @Nullable List<String> ports,
            @JsonInclude(NON_DEFAULT) List<String> addresses,
            @Nullable Long joinsUntil,
            @JsonInclude(NON_DEFAULT) String credential) {}

    GrantExtension(Kind kind, Grant grant) {
        this(kind, grant, "");
    }

    /**
     * Checks that the claims can be stored in a certificate.
     *
     * @return the problem, such as "has more than 64 domains", or empty if there is none
     */
    static Optional<String> broken(Claims claims) {
        if (claims.domains().size() > MAX_CLAIMS) {
            return Optional.of("has more than " + MAX_CLAIMS + " domains");
        }
        if (claims.ports().size() > MAX_CLAIMS) {
            return Optional.of("has more than " + MAX_CLAIMS + " port ranges");
        }
        if (claims.addresses().size() > MAX_CLAIMS) {
            return Optional.of("has more than " + MAX_CLAIMS + " address ranges");
        }
        for (String domain : claims.domains()) {
            if (domain.length() > MAX_DOMAIN_CHARS || !DOMAIN.matcher(domain).matches()) {
                return Optional.of("has a domain that is neither a lower-case host name nor a wildcard (*.HOST)");
            }
        }
        return Optional.empty();
    }

    /** Returns the text that a certificate stores as a UTF8String. */
    String toJson() {
        Role role = grant.role().orElse(null);
        Claims claims = grant.claims();
        Long until = grant.joinsUntil().map(Instant::getEpochSecond).orElse(null);
        Fields fields = role == null
                ? new Fields(VERSION, kind, null, null, null, List.of(), until, credential)
                : new Fields(
                        VERSION,
                        kind,
                        role,
                        claims.domains(),
                        texts(claims.ports()),
                        texts(claims.addresses()),
                        until,
                        credential);
        return Json.text(fields);
    }

    private static List<String> texts(List<?> ranges) {
        return ranges.stream().map(Object::toString).toList();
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
        return Optional.of(read(unwrap(value)));
    }

    private static GrantExtension read(byte[] text) throws TrustException {
        Fields fields = parse(text);
        boolean limited = fields.role() != null;
        if (limited != (fields.domains() != null) || limited != (fields.ports() != null)) {
            throw malformed("has a role without claims, or claims without a role");
        }
        if (!limited && !fields.addresses().isEmpty()) {
            throw malformed("has addresses without a role");
        }
        Long until = fields.joinsUntil();
        if (fields.kind() == Kind.TOKEN ? !limited || until == null : until != null) {
            throw malformed("is a token without an expiry time, or has an expiry time but is not a token");
        }
        if (until != null && (until < 0 || until > MAX_SECOND)) {
            throw malformed("has a malformed expiry");
        }
        if (!fields.credential().isEmpty() && !CredentialRef.isId(fields.credential())) {
            throw malformed("has a malformed credential");
        }
        Grant grant = limited
                ? new Grant(
                        Optional.ofNullable(fields.role()),
                        claims(fields),
                        until == null ? Optional.empty() : Optional.of(Instant.ofEpochSecond(until)))
                : Grant.FULL;
        return new GrantExtension(fields.kind(), grant, fields.credential());
    }

    private static Fields parse(byte[] text) throws TrustException {
        try {
            JsonNode json = MAPPER.readTree(text);
            if (json.path("v").isInt() && json.path("v").intValue() != VERSION) {
                throw malformed("has version " + json.path("v").intValue() + ", but this member expects version "
                        + VERSION + "; upgrade the older of the two members");
            }
            Fields fields = Json.read(json, Fields.class);
            // The parser silently drops unknown fields and null values, but we must reject them. To detect them,
            // convert the parsed object back to JSON and compare that with the input.
            if (!MAPPER.readTree(Json.text(fields)).equals(json)) {
                throw malformed("has unknown or empty fields");
            }
            return fields;
        } catch (IOException e) {
            throw malformed("is not JSON");
        } catch (IllegalArgumentException e) {
            throw malformed("is not valid: " + e.getMessage());
        }
    }

    private static Claims claims(Fields fields) throws TrustException {
        List<PortRange> ports = new ArrayList<>();
        for (String range : Objects.requireNonNull(fields.ports())) {
            ports.add(range(range));
        }
        List<AddressRange> addresses = new ArrayList<>();
        for (String range : fields.addresses()) {
            addresses.add(AddressRange.decode(range).orElseThrow(() -> malformed("has a malformed address")));
        }
        Claims claims = new Claims(Objects.requireNonNull(fields.domains()), ports, addresses);
        Optional<String> broken = broken(claims);
        if (broken.isPresent()) {
            throw malformed(broken.get());
        }
        return claims;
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

    /** Returns the UTF-8 text in an extension's value. Rejects non-canonical encodings. */
    private static byte[] unwrap(byte[] value) throws TrustException {
        try {
            byte[] der = ASN1OctetString.getInstance(value).getOctets();
            ASN1UTF8String text = ASN1UTF8String.getInstance(der);
            if (Arrays.equals(text.getEncoded(ASN1Encoding.DER), der)) {
                return text.getString().getBytes(StandardCharsets.UTF_8);
            }
        } catch (IOException | RuntimeException e) {
            // Bouncy Castle reports malformed input with several unchecked exceptions.
        }
        throw malformed("is not DER-encoded");
    }

    private static TrustException malformed(String what) {
        return new TrustException(TrustException.Reason.MALFORMED, "the grant in its certificate " + what);
    }
}
