package io.scrimplb.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.PortRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class WireCodecTest {
    private static final String ID = "0b6f7c9e-2c4d-4e57-9d77-111111111111";
    private final WireCodec codec = new WireCodec();

    static List<WireMessage> messages() {
        MemberDocument announcement = new MemberDocument(3, "any\ntext");
        return List.of(
                new WireMessage.Query(WireMessage.NOTHING_KNOWN),
                new WireMessage.Query(Long.MAX_VALUE),
                new WireMessage.Unchanged(3),
                new WireMessage.Announce(MemberDocument.NONE),
                new WireMessage.Progress(new DrainProgress(
                        1, Map.of("a".repeat(64) + "/" + "b".repeat(100), 2), Set.of(), List.of(), Map.of())),
                new WireMessage.Announce(announcement),
                new WireMessage.RelayedAnnouncement(ID, announcement, seen(Claims.UNLIMITED)),
                new WireMessage.RelayedAnnouncement(
                        ID,
                        announcement,
                        seen(new Claims(
                                List.of("*", "*.example.com", "example.org"),
                                List.of(PortRange.of(443), new PortRange(8000, 8999)),
                                List.of(range("10.0.0.0/24"), range("203.0.113.7"), range("fd00:0:0:0:0:0:0:0/8"))))),
                new WireMessage.RelayedAnnouncement(
                        ID,
                        announcement,
                        new MemberFacts(new Claims(List.of("a.example.com"), List.of()), Optional.empty())),
                new WireMessage.Report(List.of()),
                new WireMessage.Report(List.of("application blog: no", "x".repeat(WireLimits.REPORT_CHARS))),
                new WireMessage.PeerMessage("acme", ""),
                new WireMessage.PeerMessage("acme", "{\"a\":\"\u00e9\"}".repeat(WireLimits.MESSAGE_CHARS / 9)),
                new WireMessage.PeerMessage("acme", "x" + "\ud83d\ude00".repeat(3000)));
    }

    @ParameterizedTest
    @MethodSource("messages")
    void messagesAreDecodedAsEncoded(WireMessage message) {
        byte[] bytes = codec.encode(message);

        assertThat(codec.decode(bytes, 0, bytes.length)).isEqualTo(new DecodedMessage.Understood(message));
    }

    @Test
    void noteIsBoundedAndToStringHidesItsContent() {
        String longer = "\"" + "x".repeat(WireLimits.MESSAGE_CHARS + 1) + "\"";

        assertThat(decode("{\"v\":1,\"type\":\"note\",\"topic\":\"acme\",\"content\":" + longer + "}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode("{\"v\":1,\"type\":\"note\",\"topic\":\"No topic\",\"content\":\"\"}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode("{\"v\":1,\"type\":\"note\",\"topic\":\"acme\",\"content\":7}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(new WireMessage.PeerMessage("acme", "a private key").toString())
                .doesNotContain("private");
    }

    static List<WireMessage> messagesOfAllTypes() {
        List<WireMessage> all = new ArrayList<>(messages());
        all.addAll(ConditionJsonTest.messages());
        all.add(new WireMessage.Ask(new Inquiry(1, Inquiry.Question.ADDING, "blog", "any text")));
        all.add(new WireMessage.Answer(new Placement(
                1, Placement.State.SERVED, List.of("u"), List.of("n"), true, Optional.of("t"), List.of("s"))));
        all.add(new WireMessage.OwnProblems(new MemberProblems(
                List.of(new MemberProblems.Entry("code", "application", "a", "", true, Map.of("error", "m"))),
                Map.of(80, "/srv"),
                true)));
        return all;
    }

    @ParameterizedTest
    @MethodSource("messagesOfAllTypes")
    void fieldsOfALaterVersionAreIgnoredInEveryObject(WireMessage message) throws IOException {
        JsonNode json = Json.parse(codec.encode(message));
        addUnknownField(json, "");

        assertThat(decode(Json.text(json))).isEqualTo(DecodedMessage.of(message));
    }

    private static void addUnknownField(JsonNode json, String name) {
        if (json instanceof ObjectNode object) {
            object.properties().forEach(field -> addUnknownField(field.getValue(), field.getKey()));
            boolean isMap = Set.of("in-flight", "holds", "usage", "versions").contains(name);
            if (!isMap) {
                object.putArray("later").add(1);
            }
        } else {
            json.forEach(element -> addUnknownField(element, ""));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"v\":2,\"type\":\"query\"}",
                "{\"v\":1,\"type\":\"song\"}",
                "{\"v\":99999999999,\"type\":\"x\"}"
            })
    void otherVersionsAndTypesAreUnknown(String json) {
        assertThat(decode(json)).isInstanceOf(DecodedMessage.Unknown.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "7",
                "\"x\"",
                "{",
                "{}",
                "{\"v\":1}",
                "{\"v\":\"1\",\"type\":\"query\"}",
                "{\"v\":1,\"v\":1,\"type\":\"query\",\"known\":1}",
                "{\"v\":1,\"type\":\"query\",\"known\":1} {}",
                "{\"v\":1,\"type\":\"query\"}",
                "{\"v\":1,\"type\":\"query\",\"known\":-2}",
                "{\"v\":1,\"type\":\"query\",\"known\":1.5}",
                "{\"v\":1,\"type\":\"query\",\"known\":1e400}",
                "{\"v\":1,\"type\":\"query\",\"known\":9999999999999999999}",
                "{\"v\":1,\"type\":\"query\",\"known\":99999999999999999999999999999999}",
                "{\"v\":1,\"type\":\"unchanged\",\"revision\":-1}",
                "{\"v\":1,\"type\":\"announcement\",\"text\":\"\"}",
                "{\"v\":1,\"type\":\"announcement\",\"revision\":1}",
                "{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"text\":null}",
                "{\"v\":1,\"type\":\"knowledge\",\"revision\":1,\"text\":\"\"}",
                "{\"v\":1,\"type\":\"knowledge\",\"member\":\"../../etc\",\"revision\":1,\"text\":\"\"}"
            })
    void malformedMessagesAreRefusedInOneLine(String json) {
        refused(json);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "7",
                "[]",
                "\"*\"",
                "{}",
                "{\"domains\":[]}",
                "{\"domains\":[],\"ports\":443}",
                "{\"domains\":[],\"ports\":[443]}",
                "{\"domains\":[7],\"ports\":[]}",
                "{\"domains\":[\"\"],\"ports\":[]}",
                "{\"domains\":[\"A.example.com\"],\"ports\":[]}",
                "{\"domains\":[\"**.example.com\"],\"ports\":[]}",
                "{\"domains\":[\"*.\"],\"ports\":[]}",
                "{\"domains\":\"*\",\"ports\":[]}",
                "{\"domains\":[],\"ports\":[\"0\"]}",
                "{\"domains\":[],\"ports\":[\"65536\"]}",
                "{\"domains\":[],\"ports\":[\"99-98\"]}",
                "{\"domains\":[],\"ports\":[\"80-\"]}",
                "{\"domains\":[],\"ports\":[\"-80\"]}",
                "{\"domains\":[],\"ports\":[\" 80\"]}",
                "{\"domains\":[],\"ports\":[\"\"]}",
                "{\"domains\":[],\"ports\":[],\"addresses\":null}",
                "{\"domains\":[],\"ports\":[],\"addresses\":[7]}",
                "{\"domains\":[],\"ports\":[],\"addresses\":[\"example.com\"]}",
                "{\"domains\":[],\"ports\":[],\"addresses\":[\"10.0.0.0/33\"]}"
            })
    void knowledgeWithClaimsThatAreMisunderstoodIsRefusedAsAWhole(String claims) {
        refused(knowledge(",\"claims\":" + claims));
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "7", "\"example.com\"", "\"\"", "\".a:b\"", "\"10.0.0.0/8\"", "[\"10.0.0.7\"]"})
    void knowledgeWithAMalformedAddressIsRefused(String address) {
        refused(knowledge(",\"address\":" + address));
    }

    @Test
    void reportIsCutToTheLimits() {
        List<String> many = IntStream.range(0, 30)
                .mapToObj(i -> i + "\n\u202e" + "x".repeat(WireLimits.REPORT_CHARS + 100))
                .toList();

        List<String> lines = WireMessage.Report.of(many).problems();

        assertThat(lines)
                .hasSize(WireLimits.REPORT_LINES)
                .last()
                .isEqualTo("and 11 more; the load balancer's status shows them");
        assertThat(lines.get(0))
                .hasSize(WireLimits.REPORT_CHARS)
                .startsWith("0??xx")
                .endsWith("x\u2026");
        String json = "{\"v\":1,\"type\":\"report\",\"problems\":[" + "\"a\\nb\",".repeat(99) + "\"c\"]}";
        assertThat(decode(json))
                .isInstanceOfSatisfying(
                        DecodedMessage.Understood.class,
                        understood -> assertThat(((WireMessage.Report) understood.message()).problems())
                                .hasSize(WireLimits.REPORT_LINES)
                                .startsWith("a?b"));
        refused("{\"v\":1,\"type\":\"report\"}");
        refused("{\"v\":1,\"type\":\"report\",\"problems\":[7]}");
    }

    @Test
    void numberOfClaimsIsLimited() {
        String many = "\"a.example.com\",".repeat(Claims.MAX_ENTRIES) + "\"b.example.com\"";
        String ports = "\"80\",".repeat(Claims.MAX_ENTRIES) + "\"81\"";

        refused(knowledge(",\"claims\":{\"domains\":[" + many + "],\"ports\":[]}"));
        refused(knowledge(",\"claims\":{\"domains\":[],\"ports\":[" + ports + "]}"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ",\"claims\":null"})
    void knowledgeWithoutClaimsHasNoLimits(String field) {
        assertThat(decode(knowledge(field)))
                .isInstanceOfSatisfying(
                        DecodedMessage.Understood.class,
                        understood -> assertThat(((WireMessage.RelayedAnnouncement) understood.message())
                                        .facts()
                                        .claims())
                                .isEqualTo(Claims.UNLIMITED));
    }

    @Test
    void claimsAreWrittenInTheFormThatStateDirectoriesHave() {
        byte[] bytes = codec.encode(new WireMessage.RelayedAnnouncement(
                ID,
                MemberDocument.NONE,
                new MemberFacts(new Claims(List.of("*"), List.of(PortRange.of(1))), Optional.empty())));

        assertThat(new String(bytes, StandardCharsets.UTF_8))
                .startsWith("{\"v\":1,\"type\":\"knowledge\",")
                .endsWith(",\"claims\":{\"domains\":[\"*\"],\"ports\":[\"1\"]}}");
    }

    private static String knowledge(String more) {
        return "{\"v\":1,\"type\":\"knowledge\",\"member\":\"" + ID + "\",\"revision\":1,\"text\":\"\"" + more + "}";
    }

    private void refused(String json) {
        assertThat(decode(json))
                .isInstanceOfSatisfying(
                        DecodedMessage.Malformed.class,
                        malformed -> assertThat(malformed.why())
                                .isNotBlank()
                                .hasSizeLessThan(200)
                                .doesNotContain("\n"));
    }

    @Test
    void messagesOverALimitAreRefused() {
        assertThat(decode("{\"v\":1,\"a\":" + "[".repeat(100_000))).isInstanceOf(DecodedMessage.Malformed.class);

        assertThat(decode("{\"" + "x".repeat(100) + "\":1}")).isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode(" ".repeat(WireLimits.MESSAGE_BYTES + 1))).isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode("{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"text\":\""
                        + "x".repeat(MemberDocument.MAX_BYTES + 1) + "\"}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "\"", "\n", "\u20ac", "\ud83d\ude00"})
    void theLargestAnnouncementCanBeRelayed(String piece) {
        String text = piece.repeat(MemberDocument.MAX_BYTES / MemberDocument.size(piece));

        messagesAreDecodedAsEncoded(
                new WireMessage.RelayedAnnouncement(ID, new MemberDocument(1, text), seen(longestClaims())));
    }

    @Test
    void damagedMessagesNeverThrow() {
        long seed = 42;
        Random random = new Random(seed);
        byte[] good = codec.encode(messages().get(4));
        for (int i = 0; i < 5_000; i++) {
            byte[] damaged = good.clone();
            for (int hits = 1 + random.nextInt(4); hits > 0; hits--) {
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
            }
            assertThat(codec.decode(damaged, 0, 1 + random.nextInt(damaged.length)))
                    .as("seed " + seed + ", round " + i)
                    .isNotNull();
        }
    }

    private static Claims longestClaims() {
        String tail = ("." + "x".repeat(60)).repeat(4);
        return new Claims(
                IntStream.range(0, Claims.MAX_ENTRIES)
                        .mapToObj(i -> ("a" + i + tail).substring(0, 245))
                        .toList(),
                IntStream.range(0, Claims.MAX_ENTRIES)
                        .mapToObj(i -> new PortRange(10_000 + i, 60_000 + i))
                        .toList(),
                IntStream.range(0, Claims.MAX_ENTRIES)
                        .mapToObj(i -> range("ffff:ffff:ffff:ffff:ffff:ffff:f" + (100 + i) + ":fffe/127"))
                        .toList());
    }

    private static MemberFacts seen(Claims claims) {
        return new MemberFacts(claims, IpLiteral.parse("fd00::7"));
    }

    private static AddressRange range(String text) {
        return AddressRange.decode(text).orElseThrow();
    }

    private DecodedMessage decode(String json) {
        byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
        return codec.decode(bytes, 0, bytes.length);
    }

    @Test
    void aMessageOfCountlessEmptyObjectsIsRefusedWhileItIsParsed() {
        // Without its end, so a parser that came that far would report something else.
        byte[] bytes = ("{\"v\":1,\"filters\":[" + "{},".repeat(85_000)).getBytes(StandardCharsets.UTF_8);

        assertThat(new WireCodec().decode(bytes, 0, bytes.length).toString()).contains("too many keys");
    }
}
