package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes and reads {@link SharingMessage messages} as JSON:
 *
 * <pre>{@code
 * {"v":1,"authority":"acme.example-0a1b2c3d","t":"hello","first":true,"key":"…","have":"…","addresses":["10.0.0.1"]}
 * {"v":1,"authority":"acme.example-0a1b2c3d","t":"issued","host":"a.example.com","sealed":"…"}
 * }</pre>
 *
 * A reader ignores unknown fields, and drops unknown types and versions. A change that older readers would misunderstand
 * needs a new version. Thread-safe.
 */
final class SharingCodec {
    static final int VERSION = 1;

    private static final int SHORT_CHARS = (IssuedCertificate.SHORT_BYTES * 4 + 2) / 3;
    /**
     * Short names in a hello: of certificates, rejected certificates, lost accounts and the account. These 4,517
     * names take 49,687 characters, the addresses 1,600 and the rest 300. A message may have 65,536.
     */
    static final int MAX_HAVE = CertificateStore.MAX_CERTIFICATES
            + CertificateStore.MAX_REJECTED
            + OrderLedger.AllHosts.MAX_LOST_ACCOUNTS
            + 1;

    static final int MAX_ADDRESSES = 32;

    private SharingCodec() {}

    /** @param authority name of the authority; load balancers that use another one do not share certificates */
    static Codec<SharingMessage> of(String authority) {
        return Codec.json(message -> write(authority, message), json -> read(authority, json));
    }

    private static JsonNode write(String authority, SharingMessage message) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("v", VERSION);
        json.put("authority", authority);
        if (message instanceof SharingMessage.Hello hello) {
            json.put("t", "hello").put("first", hello.first()).put("key", hello.key());
            json.put("have", String.join("", hello.have()));
            ArrayNode addresses = json.putArray("addresses");
            hello.addresses().stream().limit(MAX_ADDRESSES).forEach(at -> addresses.add(at.getHostAddress()));
        } else if (message instanceof SharingMessage.EndOfAnswer end) {
            json.put("t", "rest").put("more", end.more());
        } else if (message instanceof SharingMessage.Certificate certificate) {
            json.put("t", "issued").put("host", certificate.host()).put("sealed", certificate.sealed());
        } else if (message instanceof SharingMessage.Account account) {
            json.put("t", "account").put("sealed", account.sealed());
        } else if (message instanceof SharingMessage.Ledger ledger) {
            json.put("t", "ledger");
            json.set("ledger", LedgerJson.write(ledger.part()));
        } else if (message instanceof SharingMessage.Challenges challenges) {
            json.put("t", "challenges").put("revision", challenges.revision());
            ArrayNode list = json.putArray("challenges");
            challenges.challenges().forEach(challenge -> write(challenge, list.addObject()));
        } else if (message instanceof SharingMessage.ChallengesShown shown) {
            json.put("t", "in-force").put("revision", shown.revision());
        } else if (message instanceof SharingMessage.CheckRequest request) {
            json.put("t", "probe").put("id", request.id()).put("port", request.port());
            write(request.challenge(), json.putObject("challenge"));
        } else if (message instanceof SharingMessage.CheckResult checked) {
            json.put("t", "probed").put("id", checked.id());
            json.put("outcome", checked.result().outcome().name().toLowerCase(Locale.ROOT));
            json.put("detail", checked.result().detail());
        }
        return json;
    }

    private static void write(SharedChallenge challenge, ObjectNode json) {
        if (challenge instanceof SharedChallenge.Http http) {
            json.put("host", http.host()).put("token", http.token()).put("content", http.content());
        } else if (challenge instanceof SharedChallenge.Alpn alpn) {
            json.put("host", alpn.host()).put("validation", alpn.digest());
        }
    }

    private static SharingMessage read(String authority, JsonNode json) {
        if (json.path("v").asInt() != VERSION) {
            throw new IllegalArgumentException("unknown version");
        }
        if (!json.path("authority").asText().equals(authority)) {
            return new SharingMessage.OtherAuthority();
        }
        long revision = json.path("revision").asLong();
        return switch (json.path("t").asText()) {
            case "hello" ->
                new SharingMessage.Hello(
                        json.path("first").asBoolean(),
                        json.path("key").asText(),
                        have(json.path("have").asText()),
                        addresses(json.path("addresses")));
            case "rest" -> new SharingMessage.EndOfAnswer(json.path("more").asBoolean());
            case "issued" ->
                new SharingMessage.Certificate(
                        json.path("host").asText(), json.path("sealed").asText());
            case "account" -> new SharingMessage.Account(json.path("sealed").asText());
            case "ledger" -> new SharingMessage.Ledger(LedgerJson.read(json.path("ledger")));
            case "challenges" -> new SharingMessage.Challenges(revision, challenges(json.path("challenges")));
            case "in-force" -> new SharingMessage.ChallengesShown(revision);
            case "probe" -> checkRequest(json);
            case "probed" ->
                new SharingMessage.CheckResult(
                        json.path("id").asLong(),
                        new PreflightCheck.Result(
                                PreflightCheck.Outcome.valueOf(
                                        json.path("outcome").asText().toUpperCase(Locale.ROOT)),
                                OrderFailure.printable(json.path("detail").asText())));
            default -> throw new IllegalArgumentException("unknown type");
        };
    }

    private static SharingMessage checkRequest(JsonNode json) {
        JsonNode challenge = json.path("challenge");
        String host = challenge.path("host").asText();
        int port = json.path("port").asInt();
        // It becomes a URL to fetch, so only a host name and a port are allowed.
        if (!WantedCertificates.isIssuableName(host) || port < 1 || port > 65_535) {
            throw new IllegalArgumentException("not a host name with a port");
        }
        return new SharingMessage.CheckRequest(
                json.path("id").asLong(),
                port,
                new SharedChallenge.Http(
                        host,
                        challenge.path("token").asText(),
                        challenge.path("content").asText()));
    }

    private static List<SharedChallenge> challenges(JsonNode list) {
        List<SharedChallenge> challenges = new ArrayList<>();
        for (JsonNode json : list) {
            String host = json.path("host").asText();
            if (challenges.size() < SharingMessage.Challenges.MAX) {
                challenges.add(
                        json.has("validation")
                                ? new SharedChallenge.Alpn(
                                        host, json.path("validation").asText())
                                : new SharedChallenge.Http(
                                        host,
                                        json.path("token").asText(),
                                        json.path("content").asText()));
            }
        }
        return challenges;
    }

    private static Set<String> have(String joined) {
        Set<String> have = new LinkedHashSet<>();
        for (int at = 0; at + SHORT_CHARS <= joined.length() && have.size() < MAX_HAVE; at += SHORT_CHARS) {
            have.add(joined.substring(at, at + SHORT_CHARS));
        }
        return have;
    }

    /** Only IP addresses, because a name would cause a DNS query. The sender's interface after a '%' means nothing here. */
    static Set<InetAddress> addresses(JsonNode list) {
        return list.valueStream()
                .flatMap(text -> IpLiteral.parse(text.asText().replaceFirst("%.*", "")).stream())
                .limit(MAX_ADDRESSES)
                .collect(Collectors.toSet());
    }
}
