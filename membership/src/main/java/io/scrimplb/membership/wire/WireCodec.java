package io.scrimplb.membership.wire;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonErrorText;
import io.scrimplb.seed.io.JsonLimits;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Encodes and decodes messages. Decoding never throws. Stateless and thread-safe. */
public final class WireCodec {
    /** The supported version. */
    public static final int VERSION = 1;

    private static final String CLAIMS = "claims";
    private static final String ADDRESS = "address";
    private static final String CREDENTIAL = "credential";
    private static final String LEAVING = "leaving";
    private static final String TUNNEL = "tunnel";
    private static final String COMPLETE = "complete";
    private static final String PROGRAM = "program";
    private static final Pattern PROGRAM_VERSION =
            Pattern.compile("[\\w.+-]{1," + WireLimits.PROGRAM_VERSION_CHARS + "}");
    private static final MemberFacts UNKNOWN = new MemberFacts(Claims.UNLIMITED, Optional.empty());
    private static final Pattern MEMBER_ID = Pattern.compile("[0-9a-f-]{36}");

    private final JsonTrees mapper = new JsonTrees(JsonLimits.tokens(JsonLimits.MESSAGE_TOKENS)
            .maxDocumentLength(WireLimits.MESSAGE_BYTES)
            .maxNestingDepth(WireLimits.DEPTH)
            .maxStringLength(WireLimits.STRING_CHARS)
            .maxNameLength(WireLimits.FIELD_NAME_CHARS)
            .maxNumberLength(WireLimits.NUMBER_CHARS)
            .build());

    /** Encodes a message. Does not check {@link WireLimits#MESSAGE_BYTES}; see {@link #fitting}. */
    public byte[] encode(WireMessage message) {
        ObjectNode json = mapper.createObjectNode();
        json.put("v", VERSION);
        if (message instanceof WireMessage.Query query) {
            json.put("type", "query");
            json.put("known", query.known());
        } else if (message instanceof WireMessage.Unchanged unchanged) {
            json.put("type", "unchanged");
            json.put("revision", unchanged.revision());
        } else if (message instanceof WireMessage.Announce announce) {
            json.put("type", "announcement");
            write(announce.announcement(), json);
        } else if (message instanceof WireMessage.RelayedAnnouncement knowledge) {
            json.put("type", "knowledge");
            json.put("member", knowledge.memberId());
            write(knowledge.announcement(), json);
            if (!knowledge.facts().claims().unlimited()) {
                ClaimsJson.write(knowledge.facts().claims(), json.putObject(CLAIMS));
            }
            knowledge.facts().address().ifPresent(address -> json.put(ADDRESS, address.getHostAddress()));
            if (!knowledge.facts().credential().equals(CredentialRef.NONE)) {
                json.put(CREDENTIAL, knowledge.facts().credential().text());
            }
        } else if (message instanceof WireMessage.PeerMessage note) {
            json.put("type", "note");
            json.put("topic", note.topic());
            split(note.content(), json.putArray("content"));
        } else if (message instanceof WireMessage.Report report) {
            json.put("type", "report");
            ArrayNode problems = json.putArray("problems");
            report.problems().forEach(problems::add);
        } else if (message instanceof WireMessage.Condition condition) {
            json.put("type", "condition");
            ConditionJson.write(condition, json);
        } else if (message instanceof WireMessage.OwnProblems own) {
            ProblemsJson.write(own.problems(), json.put("type", "problems"));
        } else if (message instanceof WireMessage.Progress progress) {
            json.put("type", "progress");
            ConditionJson.write(progress.progress(), json);
        } else if (message instanceof WireMessage.Ask ask) {
            InquiryJson.write(ask.inquiry(), json.put("type", "inquiry"));
        } else if (message instanceof WireMessage.Answer answer) {
            InquiryJson.write(answer.placement(), json.put("type", "answer"));
        }
        try {
            return mapper.writeValueAsBytes(json);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write a message: " + e.getOriginalMessage(), e);
        }
    }

    /**
     * How many applications of an announcement, counted from the first, fit into one message.
     *
     * @param token whether the announcing member has a join token
     */
    public int fitting(Announcement announcement, boolean token) {
        int room = token
                ? WireLimits.TOKEN_MESSAGE_BYTES - WireLimits.TOKEN_ENVELOPE_BYTES
                : WireLimits.MESSAGE_BYTES - WireLimits.ENVELOPE_BYTES;
        int tokens = JsonLimits.MESSAGE_TOKENS - WireLimits.ENVELOPE_TOKENS;
        int count = 0;
        for (Application application : announcement.applications()) {
            ObjectNode json = mapper.createObjectNode();
            ApplicationJson.write(application, json);
            try {
                room -= mapper.writeValueAsBytes(json).length + 1;
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("cannot write an application: " + e.getOriginalMessage(), e);
            }
            tokens -= tokens(json);
            if (room < 0 || tokens < 0 || count == WireLimits.APPLICATIONS) {
                return count;
            }
            count++;
        }
        return count;
    }

    private static int tokens(JsonNode json) {
        int tokens = json.isContainerNode() ? 2 : 1;
        for (JsonNode child : json) {
            tokens += tokens(child) + (json.isObject() ? 1 : 0);
        }
        return tokens;
    }

    /** Decodes a message from another member. */
    public DecodedMessage decode(byte[] bytes, int offset, int length) {
        if (length > WireLimits.MESSAGE_BYTES) {
            return new DecodedMessage.Malformed("it has " + length + " bytes, more than " + WireLimits.MESSAGE_BYTES);
        }
        JsonNode json;
        try {
            json = mapper.readTree(bytes, offset, length);
        } catch (JsonProcessingException e) {
            return new DecodedMessage.Malformed(ApplicationRules.printable("it is not JSON: " + JsonErrorText.text(e)));
        } catch (IOException e) {
            return new DecodedMessage.Malformed("it is not JSON");
        }
        if (json == null || !json.isObject()) {
            return new DecodedMessage.Malformed("it is not a JSON object");
        }
        JsonNode version = json.get("v");
        JsonNode type = json.get("type");
        if (version == null || !version.isIntegralNumber() || type == null || !type.isTextual()) {
            return new DecodedMessage.Malformed("it has no version or no type");
        }
        if (!version.canConvertToInt() || version.intValue() != VERSION) {
            return new DecodedMessage.Unknown("version " + ApplicationRules.printable(version.asText()));
        }
        return switch (type.textValue()) {
            case "query" -> number(json, "known", WireMessage.NOTHING_KNOWN, Kind.QUERY);
            case "unchanged" -> number(json, "revision", 0, Kind.UNCHANGED);
            case "announcement" -> announcement(json, Kind.ANNOUNCE);
            case "knowledge" -> announcement(json, Kind.KNOWLEDGE);
            case "note" -> peerMessage(json);
            case "report" -> report(json);
            case "condition" -> ConditionJson.readCondition(json);
            case "problems" -> ProblemsJson.read(json);
            case "progress" -> ConditionJson.readProgress(json);
            case "inquiry" -> InquiryJson.readInquiry(json);
            case "answer" -> InquiryJson.readAnswer(json);
            default -> new DecodedMessage.Unknown("type " + ApplicationRules.printable(type.textValue()));
        };
    }

    private enum Kind {
        QUERY,
        UNCHANGED,
        ANNOUNCE,
        KNOWLEDGE
    }

    private static DecodedMessage number(JsonNode json, String field, long least, Kind kind) {
        JsonNode value = json.get(field);
        if (value == null || !value.isIntegralNumber() || !value.canConvertToLong() || value.longValue() < least) {
            return new DecodedMessage.Malformed(field + " is not a valid revision");
        }
        long number = value.longValue();
        return DecodedMessage.of(
                kind == Kind.QUERY ? new WireMessage.Query(number) : new WireMessage.Unchanged(number));
    }

    private static DecodedMessage peerMessage(JsonNode json) {
        JsonNode topic = json.get("topic");
        JsonNode content = json.get("content");
        if (topic == null
                || !topic.isTextual()
                || !WireLimits.TOPIC.matcher(topic.textValue()).matches()) {
            return new DecodedMessage.Malformed("topic is malformed");
        }
        if (content == null || !content.isArray()) {
            return new DecodedMessage.Malformed("content is not a list of strings");
        }
        StringBuilder whole = new StringBuilder();
        for (JsonNode piece : content) {
            if (!piece.isTextual() || whole.length() + piece.textValue().length() > WireLimits.MESSAGE_CHARS) {
                return new DecodedMessage.Malformed(
                        "content is not text of at most " + WireLimits.MESSAGE_CHARS + " characters");
            }
            whole.append(piece.textValue());
        }
        return DecodedMessage.of(new WireMessage.PeerMessage(topic.textValue(), whole.toString()));
    }

    private static DecodedMessage report(JsonNode json) {
        JsonNode problems = json.get("problems");
        if (problems == null || !problems.isArray()) {
            return new DecodedMessage.Malformed("problems is not a list");
        }
        List<String> lines = new ArrayList<>();
        for (JsonNode line : problems) {
            if (!line.isTextual()) {
                return new DecodedMessage.Malformed("problems holds something that is not a string");
            }
            lines.add(line.textValue());
        }
        return DecodedMessage.of(WireMessage.Report.of(lines));
    }

    /** Splits text into strings that are within {@link WireLimits#STRING_CHARS}, which the parser applies to every string. */
    private static void split(String content, ArrayNode to) {
        for (int from = 0; from < content.length(); ) {
            int end = Math.min(content.length(), from + WireLimits.STRING_CHARS);
            if (end < content.length() && Character.isHighSurrogate(content.charAt(end - 1))) {
                end--;
            }
            to.add(content.substring(from, end));
            from = end;
        }
    }

    private static DecodedMessage announcement(JsonNode json, Kind kind) {
        JsonNode revision = json.get("revision");
        if (revision == null
                || !revision.isIntegralNumber()
                || !revision.canConvertToLong()
                || revision.longValue() < 0) {
            return new DecodedMessage.Malformed("revision is not a valid revision");
        }
        JsonNode address = json.get("advertise-address");
        if (address != null
                && !address.isNull()
                && !(address.isTextual() && ApplicationRules.isAddress(address.textValue()))) {
            return new DecodedMessage.Malformed("advertise-address is not an address");
        }
        JsonNode member = json.get("member");
        if (kind == Kind.KNOWLEDGE
                && (member == null
                        || !member.isTextual()
                        || !MEMBER_ID.matcher(member.textValue()).matches())) {
            return new DecodedMessage.Malformed("member is not the id of a member");
        }
        MemberFacts facts = UNKNOWN;
        if (kind == Kind.KNOWLEDGE) {
            // Ignoring malformed limits would mean no limits, so the whole message is refused.
            Optional<Claims> claims = ClaimsJson.read(json.get(CLAIMS));
            if (claims.isEmpty()) {
                return new DecodedMessage.Malformed("claims are not lists of domains, ports and addresses");
            }

            JsonNode seen = json.get(ADDRESS);
            Optional<InetAddress> at =
                    seen != null && seen.isTextual() ? IpLiteral.parse(seen.textValue()) : Optional.empty();
            if (seen != null && at.isEmpty()) {
                return new DecodedMessage.Malformed("address is not an IP address");
            }
            Optional<CredentialRef> credential = json.has(CREDENTIAL)
                    ? CredentialRef.parse(json.path(CREDENTIAL).asText())
                    : Optional.of(CredentialRef.NONE);
            if (credential.isEmpty()) {
                return new DecodedMessage.Malformed("credential is malformed");
            }
            facts = new MemberFacts(claims.get(), at, credential.get());
        }
        JsonNode list = json.get("applications");
        if (list == null || !list.isArray()) {
            return new DecodedMessage.Malformed("applications is not a list");
        }
        if (list.size() > WireLimits.APPLICATIONS) {
            return new DecodedMessage.Malformed(
                    "it has " + list.size() + " applications, more than " + WireLimits.APPLICATIONS);
        }
        List<Application> good = new ArrayList<>(list.size());
        List<String> problems = new ArrayList<>();
        int refused = read(list, good, problems);

        JsonNode leaving = json.get(LEAVING);
        String program = json.path(PROGRAM).asText();
        Announcement announcement = new Announcement(
                revision.longValue(),
                address == null || address.isNull() ? null : address.textValue(),
                good,
                leaving != null && leaving.booleanValue(),
                tunnel(json.path(TUNNEL).asText()),
                refused == 0 && json.path(COMPLETE).booleanValue(),
                PROGRAM_VERSION.matcher(program).matches() ? program : "");
        WireMessage message = kind == Kind.KNOWLEDGE && member != null
                ? new WireMessage.RelayedAnnouncement(member.textValue(), announcement, facts)
                : new WireMessage.Announce(announcement);
        return new DecodedMessage.Understood(message, refused, problems);
    }

    /** A mode of a later version needs the tunnel too, at least at times. */
    private static TunnelMode tunnel(String mode) {
        return switch (mode) {
            case "", "off" -> TunnelMode.OFF;
            case "auto" -> TunnelMode.AUTO;
            default -> TunnelMode.ON;
        };
    }

    private static int read(JsonNode list, List<Application> good, List<String> problems) {
        Set<String> names = new HashSet<>();
        int refused = 0;
        for (int i = 0; i < list.size(); i++) {
            JsonNode json = list.get(i);
            String problem;
            try {
                Application application = ApplicationJson.read(json);
                if (names.add(application.identity())) {
                    good.add(application);
                    continue;
                }
                problem = "there is another application with this name and address";
            } catch (ApplicationJson.InvalidApplication e) {
                problem = String.valueOf(e.getMessage());
            }
            refused++;
            if (problems.size() < WireLimits.PROBLEMS) {
                problems.add(ApplicationJson.label(json, i) + ": " + problem);
            }
        }
        return refused;
    }

    private static void write(Announcement announcement, ObjectNode json) {
        json.put("revision", announcement.revision());
        if (announcement.advertiseAddress() != null) {
            json.put("advertise-address", announcement.advertiseAddress());
        }
        if (announcement.leaving()) {
            json.put(LEAVING, true);
        }
        if (PROGRAM_VERSION.matcher(announcement.programVersion()).matches()) {
            json.put(PROGRAM, announcement.programVersion());
        }
        if (announcement.complete()) {
            json.put(COMPLETE, true);
        }
        if (announcement.tunnel() != TunnelMode.OFF) {
            json.put(TUNNEL, announcement.tunnel().name().toLowerCase(Locale.ROOT));
        }
        ArrayNode applications = json.putArray("applications");
        for (Application application : announcement.applications()) {
            ApplicationJson.write(application, applications.addObject());
        }
    }
}
