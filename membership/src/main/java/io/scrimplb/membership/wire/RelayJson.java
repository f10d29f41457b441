package io.scrimplb.membership.wire;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The fields that a load balancer adds when it relays the announcement of a backend.
 *
 * @param claims the restrictions in the backend's join token, or null if it has none. A malformed value makes the
 *     whole message invalid, because ignoring the value would leave the backend unrestricted
 */
record RelayJson(
        String member,
        @Nullable Claims claims,
        @Nullable String address,
        @Nullable String credential) {
    private static final Pattern MEMBER_ID = Pattern.compile("[0-9a-f-]{36}");

    static RelayJson of(WireMessage.RelayedAnnouncement message) {
        MemberFacts facts = message.facts();
        return new RelayJson(
                message.memberId(),
                facts.claims().unlimited() ? null : facts.claims(),
                facts.address().map(InetAddress::getHostAddress).orElse(null),
                facts.credential().equals(CredentialRef.NONE)
                        ? null
                        : facts.credential().text());
    }

    static RelayJson read(JsonNode json) {
        WireLimits.require(
                !json.path("address").isNull() && !json.path("credential").isNull(), "address or credential is null");
        WireLimits.require(!json.path("claims").path("addresses").isNull(), "the addresses are not a list");
        return Json.read(json, RelayJson.class);
    }

    WireMessage toMessage(MemberDocument announcement) {
        WireLimits.require(MEMBER_ID.matcher(member).matches(), "the field 'member' is not a valid member id");
        Optional<InetAddress> seenAt = address == null ? Optional.empty() : IpLiteral.parse(address);
        WireLimits.require(address == null || seenAt.isPresent(), "address is not an IP address");
        Optional<CredentialRef> shown =
                credential == null ? Optional.of(CredentialRef.NONE) : CredentialRef.parse(credential);
        WireLimits.require(shown.isPresent(), "credential is malformed");
        return new WireMessage.RelayedAnnouncement(
                member,
                announcement,
                new MemberFacts(claims == null ? Claims.UNLIMITED : claims, seenAt, shown.orElseThrow()));
    }
}
