package io.scrimplb.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationOptions.BackendTls;
import io.scrimplb.membership.ApplicationOptions.Hsts;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class WireCodecTest {
    private static final String ID = "0b6f7c9e-2c4d-4e57-9d77-111111111111";
    private final WireCodec codec = codecAt(90_000);

    private static WireCodec codecAt(long seconds) {
        return new WireCodec(Clock.fixed(Instant.ofEpochSecond(seconds), ZoneOffset.UTC));
    }

    /** A negative age means that the backend's clock was set back after the container had been created. */
    @ParameterizedTest(name = "a container that is {0} s old")
    @CsvSource({"0, 90000, true", "600, 89400, true", "601, 89399, false", "-1, 0, false"})
    void aContainerIsDatedByTheReceiversClock(long ageSeconds, long observedSeconds, boolean wasNew) {
        NamedEndpoint claimed = new NamedEndpoint("web-1", null, null, 5_000_000, 123, true, false);
        Announcement announcement =
                new Announcement(1, null, List.of(Application.named("web").at(80, claimed)));
        byte[] sent = codecAt(5_000 + ageSeconds).encode(new WireMessage.Announce(announcement));

        var received = (DecodedMessage.Understood) codecAt(90_000).decode(sent, 0, sent.length);

        assertThat(((WireMessage.Announce) received.message()).announcement().applications())
                .extracting(Application::endpoint)
                .containsExactly(
                        new NamedEndpoint("web-1", null, null, 5_000_000, observedSeconds * 1000, wasNew, false));
    }

    static List<WireMessage> messages() {
        Application full = Application.named("blog")
                .withProtocol(ApplicationProtocol.H2C)
                .withDomains(List.of("blog.example.com", "*.blog.example.com"))
                .withPaths(List.of("/", "/api"))
                .withListenPort(8443)
                .withPort(8081)
                .withVersion("1.4.2")
                .withWeight(7);
        Application sparse = Application.named("raw")
                .withProtocol(ApplicationProtocol.TCP)
                .withPort(1)
                .withWeight(1000);
        Application optional = withOptions(ApplicationOptions.NONE
                .withBackendTls(new BackendTls(
                        "-----BEGIN CERTIFICATE-----\n" + "MIIB".repeat(4000), "inner.example.com", false))
                .withProxyProtocol(ApplicationOptions.ProxyProtocol.V2)
                .withHsts(new Hsts(31536000, true))
                .withSettings("{\"max-in-flight\":\"200\"}" + " ".repeat(3000))
                .withCompatibleWith(List.of("2.3.x", ">=3.0.0 <3.2.0")));
        Announcement announcement = new Announcement(3, "10.0.0.9", List.of(full, sparse, optional));
        return List.of(
                new WireMessage.Query(WireMessage.NOTHING_KNOWN),
                new WireMessage.Query(Long.MAX_VALUE),
                new WireMessage.Unchanged(3),
                new WireMessage.Announce(Announcement.NONE),
                new WireMessage.Announce(new Announcement(
                        5,
                        null,
                        List.of(
                                full,
                                full.at(
                                        80,
                                        new NamedEndpoint(
                                                "web-1", "172.17.0.2", range("172.17.0.0/16"), 7, 7, false, false)),
                                full.closed(0),
                                full.at(
                                        Application.NO_PORT,
                                        NamedEndpoint.of("any", null).asClosed()),
                                full.at(Application.NO_PORT, NamedEndpoint.of("[fd00::7]:80", null))))),
                new WireMessage.Progress(new DrainProgress(
                        1,
                        Map.of(Application.identity("a".repeat(64), "b".repeat(NamedEndpoint.MAX_NAME_CHARS)), 2),
                        Set.of(),
                        List.of(),
                        Map.of())),
                new WireMessage.Announce(announcement),
                new WireMessage.Announce(new Announcement(4, null, List.of(sparse), true, TunnelMode.ON)),
                new WireMessage.Announce(new Announcement(5, null, List.of(sparse)).withDrained(Set.of(sparse.name()))),
                new WireMessage.RelayedAnnouncement(
                        ID, new Announcement(4, null, List.of(sparse), false, TunnelMode.AUTO), seen(Claims.UNLIMITED)),
                new WireMessage.RelayedAnnouncement(ID, announcement, seen(Claims.UNLIMITED)),
                new WireMessage.RelayedAnnouncement(
                        ID,
                        announcement,
                        seen(new Claims(
                                List.of("*", "*.example.com", "example.org"),
                                List.of(PortRange.of(443), new PortRange(8000, 8999)),
                                List.of(range("10.0.0.0/24"), range("203.0.113.7"), range("fd00::/8"))))),
                new WireMessage.RelayedAnnouncement(
                        ID,
                        announcement,
                        new MemberFacts(new Claims(List.of("a.example.com"), List.of()), Optional.empty())),
                new WireMessage.Report(List.of()),
                new WireMessage.Report(List.of("application blog: no", "x".repeat(WireLimits.REPORT_CHARS))),
                new WireMessage.PeerMessage("acme", ""),
                new WireMessage.PeerMessage("acme", "{\"a\":\"\u00e9\"}".repeat(WireLimits.MESSAGE_CHARS / 9)),
                // Surrogate pairs, which must not be split.
                new WireMessage.PeerMessage("acme", "x" + "\ud83d\ude00".repeat(3000)));
    }

    private static Application withOptions(ApplicationOptions options) {
        return Application.named("optional")
                .withProtocol(ApplicationProtocol.HTTPS)
                .withPort(1)
                .withOptions(options);
    }

    @ParameterizedTest
    @MethodSource("messages")
    void messagesAreDecodedAsEncoded(WireMessage message) {
        byte[] bytes = codec.encode(message);

        assertThat(codec.decode(bytes, 0, bytes.length))
                .isEqualTo(new DecodedMessage.Understood(message, 0, List.of()));
    }

    @Test
    void longTextsAreSplitIntoStringsWithinTheLimit() {
        String ca = "x".repeat(WireLimits.CA_CHARS);
        String settings = "x".repeat(WireLimits.SETTINGS_CHARS);
        byte[] bytes = codec.encode(new WireMessage.Announce(new Announcement(
                1,
                null,
                List.of(withOptions(ApplicationOptions.NONE
                        .withBackendTls(new BackendTls(ca, null, false))
                        .withSettings(settings))))));
        assertThat(new String(bytes, StandardCharsets.UTF_8).split("\"")).allMatch(part -> part.length() <= 2048);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"backend-tls\":1",
                "\"backend-tls\":{\"ca\":\"x\"}",
                "\"backend-tls\":{\"ca\":[]}",
                "\"backend-tls\":{\"ca\":[1]}",
                "\"backend-tls\":{\"ca\":[\"\\u0000\"]}",
                "\"backend-tls\":{\"ca\":[\"1\",\"2\",\"3\",\"4\",\"5\",\"6\",\"7\",\"8\",\"9\"]}",
                "\"backend-tls\":{\"ca\":[\"x\"],\"insecure\":true}",
                "\"backend-tls\":{\"insecure\":\"yes\"}",
                "\"backend-tls\":{\"server-name\":\"*.example.com\"}",
                "\"backend-tls\":{\"server-name\":\"a b\"}",
                "\"proxy-protocol\":\"v3\"",
                "\"proxy-protocol\":2",
                "\"compatible-with\":\"2.x\"",
                "\"compatible-with\":[\"\"]",
                "\"compatible-with\":[\"1\",\"2\",\"3\",\"4\",\"5\",\"6\",\"7\",\"8\",\"9\"]",
                "\"hsts\":{}",
                "\"hsts\":{\"max-age\":-1}",
                "\"hsts\":{\"max-age\":1e9}",
                "\"hsts\":{\"max-age\":99999999999}",
                "\"hsts\":{\"max-age\":1,\"include-subdomains\":1}",
                "\"settings\":{}",
                "\"settings\":\"{}\"",
                "\"settings\":[\"\"]",
                "\"settings\":[\"\\u0000\"]",
                "\"settings\":[]"
            })
    void anApplicationWithABadOptionIsLeftOutAndTheOthersStay(String option) {
        DecodedMessage decoded = decode("{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"applications\":["
                + "{\"name\":\"bad\",\"application-port\":80,\"protocol\":\"https\"," + option + "},"
                + "{\"name\":\"good\",\"application-port\":80,\"protocol\":\"https\",\"backend-tls\":null}]}");
        assertThat(decoded).isInstanceOfSatisfying(DecodedMessage.Understood.class, understood -> {
            assertThat(understood.refused()).isEqualTo(1);
            assertThat(understood.problems()).singleElement().asString().startsWith("application bad: ");
        });
    }

    @Test
    void aClosedDefinitionThatWasSavedStaysClosed() {
        DecodedMessage decoded = decode(announcement("""
                {"name":"admin","application-port":0,"protocol":"http","weight":0,"endpoint":{"name":"[closed]3","closed":true}}"""));

        Announcement expected =
                new Announcement(1, null, List.of(Application.named("admin").closed(3)));
        assertThat(decoded).isEqualTo(new DecodedMessage.Understood(new WireMessage.Announce(expected), 0, List.of()));
    }

    @Test
    void savingOrRelayingDoesNotChangeWhetherADefinitionIsClosed() {
        DecodedMessage decoded = decode(announcement("""
                {"name":"admin","application-port":80,"protocol":"http","endpoint":{"name":"[closed]3","closed":false}}"""));

        byte[] again = codec.encode(((DecodedMessage.Understood) decoded).message());
        assertThat(codec.decode(again, 0, again.length)).isEqualTo(decoded);
    }

    @Test
    void settingsBeyondTheirLimitAreLeftOut() {
        String piece = "\"" + "x".repeat(WireLimits.STRING_CHARS) + "\",";
        anApplicationWithABadOptionIsLeftOutAndTheOthersStay("\"settings\":[" + piece.repeat(4) + "\"x\"]");
    }

    @Test
    void noteIsBoundedAndToStringHidesItsContent() {
        String longer = "\"" + "x".repeat(1024) + "\"" + (",\"" + "x".repeat(1024) + "\"").repeat(64);

        assertThat(decode("{\"v\":1,\"type\":\"note\",\"topic\":\"acme\",\"content\":[" + longer + "]}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode("{\"v\":1,\"type\":\"note\",\"topic\":\"No topic\",\"content\":[]}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode("{\"v\":1,\"type\":\"note\",\"topic\":\"acme\",\"content\":7}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(new WireMessage.PeerMessage("acme", "a private key").toString())
                .doesNotContain("private");
    }

    static List<WireMessage> messagesOfAllTypes() {
        List<WireMessage> all = new ArrayList<>(messages());
        all.addAll(ConditionJsonTest.messages());
        all.add(new WireMessage.Ask(new Inquiry(1, Inquiry.Question.ADDING, withOptions(ApplicationOptions.NONE))));
        all.add(new WireMessage.Answer(new Placement(1, Placement.State.SERVED, List.of("u"), List.of("n"))));
        all.add(new WireMessage.OwnProblems(new MemberProblems(
                List.of(new MemberProblems.Entry("code", "application", "a", "", true, Map.of("error", "m"))),
                Map.of(80, "/srv"),
                true)));
        return all;
    }

    @ParameterizedTest
    @MethodSource("messagesOfAllTypes")
    void fieldsOfALaterVersionAreIgnoredInEveryObject(WireMessage message) throws IOException {
        JsonNode json = new JsonTrees().readTree(codec.encode(message));
        addUnknownField(json, "");

        assertThat(decode(new JsonTrees().text(json))).isEqualTo(DecodedMessage.of(message));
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

    @Test
    void anInquiryAboutAnInvalidApplicationIsRefused() {
        Application invalid = withOptions(ApplicationOptions.NONE).at(70_000, null);
        byte[] bytes = codec.encode(new WireMessage.Ask(new Inquiry(1, Inquiry.Question.ADDING, invalid)));

        assertThat(codec.decode(bytes, 0, bytes.length))
                .isEqualTo(new DecodedMessage.Malformed(
                        "its application is not valid: application-port 70000 is not between 1 and 65535"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "protocol":"http"                                             | it has no application-port
            "application-port":80                                         | it has no protocol
            "application-port":"80","protocol":"http"                     | application-port is not a whole number in range
            "application-port":80,"protocol":"sctp"                       | protocol 'sctp' is not known
            "application-port":80,"protocol":"http","domains":"a"         | domains is not a list
            "application-port":80,"protocol":"http","version":1           | version is not a string
            "application-port":80,"protocol":"http","hsts":1              | hsts is not an object
            "application-port":80,"protocol":"http","proxy-protocol":"v3" | proxy-protocol 'v3' is not known
            """)
    void theProblemOfAnInvalidApplicationNamesTheField(String fields, String problem) {
        assertThat(((DecodedMessage.Understood) decode(announcement("{\"name\":\"a\"," + fields + "}"))).problems())
                .containsExactly("application a: " + problem);
    }

    @Test
    void unknownFieldsAreIgnored() {
        DecodedMessage decoded = decode("{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"mood\":{\"good\":[1,2]},"
                + "\"applications\":[{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"health\":{}}]}");

        assertThat(decoded).isInstanceOfSatisfying(DecodedMessage.Understood.class, understood -> {
            assertThat(understood.refused()).isZero();
            assertThat(understood.message()).isInstanceOf(WireMessage.Announce.class);
        });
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
                "{\"v\":1,\"type\":\"announcement\",\"applications\":[]}",
                "{\"v\":1,\"type\":\"announcement\",\"revision\":1}",
                "{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"applications\":null}",
                "{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"advertise-address\":7,\"applications\":[]}",
                "{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"advertise-address\":\"a b\",\"applications\":[]}",
                "{\"v\":1,\"type\":\"knowledge\",\"revision\":1,\"applications\":[]}",
                "{\"v\":1,\"type\":\"knowledge\",\"member\":\"../../etc\",\"revision\":1,\"applications\":[]}"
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
        String many = "\"a.example.com\",".repeat(WireLimits.CLAIMS) + "\"b.example.com\"";
        String ports = "\"80\",".repeat(WireLimits.CLAIMS) + "\"81\"";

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
                Announcement.NONE,
                new MemberFacts(new Claims(List.of("*"), List.of(PortRange.of(1))), Optional.empty())));

        assertThat(new String(bytes, StandardCharsets.UTF_8))
                .startsWith("{\"v\":1,\"type\":\"knowledge\",")
                .endsWith(",\"claims\":{\"domains\":[\"*\"],\"ports\":[\"1\"]}}");
    }

    private static String knowledge(String more) {
        return "{\"v\":1,\"type\":\"knowledge\",\"member\":\"" + ID + "\",\"revision\":1,\"applications\":[]" + more
                + "}";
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
        assertThat(decode("{\"v\":1,\"a\":\"" + "x".repeat(3_000) + "\"}"))
                .isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode("{\"" + "x".repeat(100) + "\":1}")).isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode(" ".repeat(WireLimits.MESSAGE_BYTES + 1))).isInstanceOf(DecodedMessage.Malformed.class);
        assertThat(decode(announcement("{},".repeat(WireLimits.APPLICATIONS) + "{}")))
                .isInstanceOf(DecodedMessage.Malformed.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "7",
                "{}",
                "{\"name\":\"\",\"application-port\":80,\"protocol\":\"http\"}",
                "{\"name\":\"a b\",\"application-port\":80,\"protocol\":\"http\"}",
                "{\"name\":7,\"application-port\":80,\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"application-port\":0,\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"application-port\":-1,\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"application-port\":70000,\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"application-port\":4294967376,\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"application-port\":\"80\",\"protocol\":\"http\"}",
                "{\"name\":\"a\",\"application-port\":80}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"HTTP\"}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"listen-port\":0}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"weight\":-1}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"weight\":1001}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":\"a.b\"}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[7]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[\"A.b\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[\"a..b\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[\"a.*.b\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[\"*.\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[\"a\\nb\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"domains\":[\"a.b\",\"a.b\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"paths\":[]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"paths\":[\"x\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"paths\":[\"/a?b\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"paths\":[\"/a b\"]}",
                "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\",\"version\":\"\\u0007\"}"
            })
    void oneBadApplicationDoesNotLoseTheOthers(String bad) {
        String good = "{\"name\":\"good\",\"application-port\":80,\"protocol\":\"http\"}";

        assertThat(decode(announcement(bad + "," + good)))
                .isInstanceOfSatisfying(DecodedMessage.Understood.class, decoded -> {
                    assertThat(decoded.refused()).isEqualTo(1);
                    assertThat(decoded.problems()).singleElement().asString().doesNotContain("\n");
                    assertThat(((WireMessage.Announce) decoded.message())
                                    .announcement()
                                    .applications())
                            .extracting(Application::name)
                            .containsExactly("good");
                });
    }

    @Test
    void secondApplicationOfTheSameNameIsLeftOut() {
        String twice = "{\"name\":\"a\",\"application-port\":80,\"protocol\":\"http\"}";

        assertThat(decode(announcement(twice + "," + twice)))
                .isInstanceOfSatisfying(
                        DecodedMessage.Understood.class,
                        decoded -> assertThat(decoded.problems())
                                .containsExactly(
                                        "application a: there is another application with this name and address"));
    }

    @Test
    void applicationsThatFitAreCounted() {
        List<String> domains =
                IntStream.range(0, 100).mapToObj(i -> "d" + i + ".example.com").toList();
        List<Application> applications = IntStream.range(0, 600)
                .mapToObj(i -> Application.named("a" + i)
                        .withDomains(domains)
                        .withPort(80)
                        .withWeight(1))
                .toList();
        int fitting = codec.fitting(new Announcement(1, null, applications), false);

        byte[] bytes = codec.encode(new WireMessage.RelayedAnnouncement(
                ID, new Announcement(1, "x".repeat(253), applications.subList(0, fitting)), seen(longestClaims())));

        assertThat(bytes).hasSizeLessThanOrEqualTo(WireLimits.MESSAGE_BYTES);
        assertThat(fitting).isBetween(400, WireLimits.APPLICATIONS);
        assertThat(codec.decode(bytes, 0, bytes.length)).isInstanceOf(DecodedMessage.Understood.class);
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
                IntStream.range(0, WireLimits.CLAIMS)
                        .mapToObj(i -> ("a" + i + tail).substring(0, 245))
                        .toList(),
                IntStream.range(0, WireLimits.CLAIMS)
                        .mapToObj(i -> new PortRange(10_000 + i, 60_000 + i))
                        .toList(),
                IntStream.range(0, WireLimits.CLAIMS)
                        .mapToObj(i -> range("ffff:ffff:ffff:ffff:ffff:ffff:ffff:f" + (100 + i) + "/127"))
                        .toList());
    }

    private static MemberFacts seen(Claims claims) {
        return new MemberFacts(claims, IpLiteral.parse("fd00::7"));
    }

    private static AddressRange range(String text) {
        return AddressRange.parse(text).orElseThrow();
    }

    private DecodedMessage decode(String json) {
        byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
        return codec.decode(bytes, 0, bytes.length);
    }

    private static String announcement(String applications) {
        return "{\"v\":1,\"type\":\"announcement\",\"revision\":1,\"applications\":[" + applications + "]}";
    }

    @Test
    void aMessageOfCountlessEmptyObjectsIsRefusedWhileItIsParsed() {
        // Without its end, so a parser that came that far would report something else.
        byte[] bytes = ("{\"v\":1,\"filters\":[" + "{},".repeat(85_000)).getBytes(StandardCharsets.UTF_8);

        assertThat(new WireCodec().decode(bytes, 0, bytes.length).toString()).contains("too many keys");
    }

    @Test
    void aMemberTellsTheVersionOfItsProgramOnlyInAFewHarmlessCharacters() {
        String plain = new String(
                codec.encode(new WireMessage.Announce(new Announcement(1, null, List.of()).by("1.2.3"))),
                StandardCharsets.UTF_8);
        Map.of("1.2.3", "1.2.3", "9".repeat(WireLimits.PROGRAM_VERSION_CHARS + 1), "", "1\\u001b[2J", "")
                .forEach((told, believed) -> assertThat(codec.decode(
                                plain.replace("1.2.3", told).getBytes(StandardCharsets.UTF_8),
                                0,
                                plain.replace("1.2.3", told).length()))
                        .isEqualTo(DecodedMessage.of(
                                new WireMessage.Announce(new Announcement(1, null, List.of()).by(believed)))));
    }

    @Test
    void thePlaceOfADefinitionIsCutAndMadePrintable() {
        byte[] hostile = new String(codec.encode(announcementDefinedIn("PLACE")), StandardCharsets.UTF_8)
                .replace("PLACE", "\\u001b\\n\\u202e" + "x".repeat(1000))
                .getBytes(StandardCharsets.UTF_8);

        assertThat(codec.decode(hostile, 0, hostile.length))
                .isEqualTo(DecodedMessage.of(
                        announcementDefinedIn("???" + "x".repeat(WireLimits.DEFINED_IN_CHARS - 4) + "…")));
    }

    private static WireMessage announcementDefinedIn(String place) {
        Application blog =
                Application.named("blog").withPort(80).withOptions(ApplicationOptions.NONE.withDefinedIn(place));
        return new WireMessage.Announce(new Announcement(1, null, List.of(blog)));
    }
}
