package io.scrimplb.membership.wire;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The JSON form of an {@link Announcement}, used in messages and on disk. The applications are kept as raw JSON trees
 * and converted one by one, so that an invalid application can be skipped without rejecting the others.
 *
 * @param drained one character per application, which is 1 if it is drained; empty if none is. A list of names might not
 *     fit into a full announcement
 */
record AnnouncementJson(
        long revision,
        @Nullable String advertiseAddress,
        @JsonInclude(NON_DEFAULT) boolean leaving,
        @JsonInclude(NON_DEFAULT) String program,
        @JsonInclude(NON_DEFAULT) boolean complete,
        @JsonInclude(NON_DEFAULT) String tunnel,
        @JsonInclude(NON_DEFAULT) String drained,
        @JsonProperty(required = true) List<JsonNode> applications) {
    private static final Pattern PROGRAM_VERSION =
            Pattern.compile("[\\w.+-]{1," + WireLimits.PROGRAM_VERSION_CHARS + "}");
    private static final Pattern MEMBER_ID = Pattern.compile("[0-9a-f-]{36}");

    AnnouncementJson {
        program = PROGRAM_VERSION.matcher(program).matches() ? program : "";
    }

    static AnnouncementJson of(Announcement announcement) {
        List<JsonNode> applications = new ArrayList<>();
        StringBuilder drained = new StringBuilder();
        for (Application application : announcement.applications()) {
            drained.append(announcement.drained().contains(application.name()) ? '1' : '0');
            applications.add(ApplicationJson.BINDING.toTree(application));
        }
        return new AnnouncementJson(
                announcement.revision(),
                announcement.advertiseAddress(),
                announcement.leaving(),
                announcement.programVersion(),
                announcement.complete(),
                announcement.tunnel() == TunnelMode.OFF
                        ? ""
                        : announcement.tunnel().name().toLowerCase(Locale.ROOT),
                announcement.drained().isEmpty() ? "" : drained.toString(),
                applications);
    }

    /**
     * Decodes an announcement that came directly from the announcing member. See {@link Announcement#receivedAt} for
     * the parameters.
     *
     * @throws IllegalArgumentException if the message as a whole is malformed
     */
    DecodedMessage decodeDirect(long sentMillis, long receivedMillis) {
        return decode(announcement -> new WireMessage.Announce(announcement.receivedAt(sentMillis, receivedMillis)));
    }

    /**
     * Decodes an announcement that a load balancer has relayed or saved.
     *
     * @throws IllegalArgumentException if the message as a whole is malformed
     */
    DecodedMessage decodeRelayed(Relay relay) {
        return decode(relay::toMessage);
    }

    /** Checks the announcement and leaves out the invalid applications. */
    private DecodedMessage decode(Function<Announcement, WireMessage> wrapping) {
        WireLimits.require(revision >= 0, "revision is not a valid revision");
        WireLimits.require(
                advertiseAddress == null || ApplicationRules.isAddress(advertiseAddress),
                "advertise-address is not an address");
        WireLimits.require(
                applications.size() <= WireLimits.APPLICATIONS,
                "it has " + applications.size() + " applications, more than " + WireLimits.APPLICATIONS);
        List<String> problems = new ArrayList<>();
        Set<String> drainedNames = new HashSet<>();
        List<Application> valid = validApplications(problems, drainedNames);
        int refused = applications.size() - valid.size();
        Announcement announcement = new Announcement(
                revision,
                advertiseAddress,
                valid,
                leaving,
                tunnelMode(),
                complete && refused == 0,
                program,
                drainedNames);
        return new DecodedMessage.Understood(wrapping.apply(announcement), refused, problems);
    }

    private List<Application> validApplications(List<String> problems, Set<String> drainedNames) {
        List<Application> valid = new ArrayList<>(applications.size());
        Set<String> identities = new HashSet<>();
        for (int i = 0; i < applications.size(); i++) {
            try {
                Application application = ApplicationJson.read(applications.get(i));
                if (!identities.add(application.identity())) {
                    throw new ApplicationJson.InvalidApplication(
                            "there is another application with this name and address");
                }
                valid.add(application);
                if (drained.startsWith("1", i)) {
                    drainedNames.add(application.name());
                }
            } catch (ApplicationJson.InvalidApplication e) {
                if (problems.size() < WireLimits.PROBLEMS) {
                    problems.add(ApplicationJson.label(applications.get(i), i) + ": " + e.getMessage());
                }
            }
        }
        return valid;
    }

    /**
     * Returns the tunnel mode. Unknown modes from newer versions are treated as {@code ON}, since they presumably need
     * a tunnel.
     */
    private TunnelMode tunnelMode() {
        return switch (tunnel) {
            case "", "off" -> TunnelMode.OFF;
            case "auto" -> TunnelMode.AUTO;
            default -> TunnelMode.ON;
        };
    }

    /**
     * The fields that a load balancer adds when it relays the announcement of a backend.
     *
     * @param claims the restrictions in the backend's join token, or null if it has none. A malformed value makes the
     *     whole message invalid, because ignoring the value would leave the backend unrestricted
     */
    record Relay(
            String member,
            @Nullable Claims claims,
            @Nullable String address,
            @Nullable String credential) {
        static Relay of(WireMessage.RelayedAnnouncement message) {
            MemberFacts facts = message.facts();
            return new Relay(
                    message.memberId(),
                    facts.claims().unlimited() ? null : facts.claims(),
                    facts.address().map(InetAddress::getHostAddress).orElse(null),
                    facts.credential().equals(CredentialRef.NONE)
                            ? null
                            : facts.credential().text());
        }

        static Relay read(JsonNode json) {
            WireLimits.require(
                    !json.path("address").isNull() && !json.path("credential").isNull(),
                    "address or credential is null");
            return ApplicationJson.BINDING.fromTree(json, Relay.class);
        }

        private WireMessage toMessage(Announcement announcement) {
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
}
