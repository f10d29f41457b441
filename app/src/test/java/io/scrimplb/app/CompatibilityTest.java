package io.scrimplb.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.feature.peers.Codec;
import io.scrimplb.app.process.state.Backup;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** This version understands what released ones have sent and saved. The tests of the generated pages hold the other promises. */
class CompatibilityTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** For each topic between load balancers that has samples, the class with its {@code CODEC}. */
    private static final Map<String, String> TOPICS = Map.of(
            "alerts", "monitoring.alert.SharedIncident",
            "config", "store.embedded.StoreCodec",
            "credentials", "store.credentials.CredentialTable$Change",
            "dns", "edge.dns.DnsHeartbeat",
            "fleet", "monitoring.fleet.FleetMessage",
            "roster", "feature.peers.RosterMessage",
            "virtual-ip", "edge.vip.VipAdvertisement");

    private final WireCodec wire = new WireCodec();

    static List<String> messages() throws IOException {
        return lines("messages.txt");
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("messages")
    void aMessageIsReadAndSentAsBeforeAlsoWithFieldsOfALaterVersion(String sample) throws Exception {
        DecodedMessage decoded = decode(withLaterFields(sample));

        assertThat(decoded).as(sample).isInstanceOf(DecodedMessage.Understood.class);
        WireMessage message = ((DecodedMessage.Understood) decoded).message();
        assertHasAll(JSON.readTree(wire.encode(message)), JSON.readTree(sample), sample);
        if (message instanceof WireMessage.PeerMessage note) {
            assertSameContent(codec(note.topic()), note.content());
        }
    }

    private static <M> void assertSameContent(Codec<M> codec, String content) throws IOException {
        if (!content.startsWith("{")) {
            assertThat(codec.encoder().apply(codec.decoder().decode(content))).isEqualTo(content);
            return;
        }
        for (String line : content.lines().toList()) {
            String again = codec.encoder().apply(codec.decoder().decode(withLaterFields(line)));
            assertHasAll(JSON.readTree(again), JSON.readTree(line), line);
        }
    }

    @Test
    void aMessageOfALaterKindIsNoFault() {
        assertThat(decode("{\"v\":1,\"type\":\"later\",\"with\":[{}]}")).isInstanceOf(DecodedMessage.Unknown.class);
    }

    /** A line has the invitation, its id and its addresses. */
    @Test
    void anInvitationKeepsItsKeyAndAddresses() throws Exception {
        for (String sample : lines("invitation.txt")) {
            Invitation read = Invitation.parse(sample.substring(0, sample.indexOf(' ')));

            assertThat(String.join(
                            " ",
                            read.reveal(),
                            read.id(),
                            read.addresses().stream().map(Seed::hostPort).collect(Collectors.joining(","))))
                    .isEqualTo(sample);
        }
    }

    @Test
    void aBackupStillHasTheSecretAndTheConfiguration() throws IOException {
        for (Path sample : Promised.samples("backup.zip")) {
            Map<Path, String> files = new HashMap<>();
            Backup.read(sample)
                    .places()
                    .forEach(place -> place.items().stream()
                            .filter(item -> item.content() != null)
                            .forEach(item -> files.put(
                                    place.path().resolve(item.name()),
                                    StandardCharsets.UTF_8
                                            .decode(item.content())
                                            .toString())));

            assertThat(files.get(Path.of("/srv/lb/credentials/own.json"))).contains("scrimp-secret-");
            assertThat(files.get(Path.of("/srv/lb.json"))).contains("load-balancer-config");
        }
    }

    @Test
    void releasedMigrationsNeverChange() throws Exception {
        List<String> facts = new ArrayList<>();
        try (var scripts =
                Files.newDirectoryStream(Path.of("src/main/resources/io/scrimplb/app/store/database"), "[0-9]*.sql")) {
            for (Path script : scripts) {
                facts.add(script.getFileName() + " "
                        + Integer.toHexString(Files.readAllLines(script).hashCode()));
            }
        }

        Promised.assertKept("migrations.txt", facts);
    }

    private DecodedMessage decode(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return wire.decode(bytes, 0, bytes.length);
    }

    private static String withLaterFields(String text) throws IOException {
        JsonNode json = JSON.readTree(text);
        Stream.concat(
                        Stream.of(json),
                        json.valueStream().filter(JsonNode::isArray).flatMap(JsonNode::valueStream))
                .filter(JsonNode::isObject)
                .toList()
                .forEach(object -> ((ObjectNode) object).putObject("later").put("field", 1));
        return json.toString();
    }

    /** Objects may have more fields than in the sample. */
    private static void assertHasAll(JsonNode actual, JsonNode sample, String where) {
        if (sample.isObject()) {
            sample.forEachEntry((name, value) -> assertHasAll(actual.path(name), value, name + " of " + where));
        } else if (sample.isArray() && sample.valueStream().allMatch(JsonNode::isTextual)) {
            // Some are sets, whose order differs between processes.
            assertThat(actual.valueStream().map(JsonNode::asText))
                    .as(where)
                    .containsExactlyInAnyOrderElementsOf(
                            sample.valueStream().map(JsonNode::asText).toList());
        } else if (sample.isArray()) {
            assertThat(actual.size()).as(where).isEqualTo(sample.size());
            IntStream.range(0, sample.size()).forEach(i -> assertHasAll(actual.path(i), sample.get(i), where));
        } else {
            assertThat(actual.toString()).as(where).isEqualTo(sample.toString());
        }
    }

    private static Codec<?> codec(String topic) throws ReflectiveOperationException {
        Field field = Class.forName("io.scrimplb.app." + TOPICS.get(topic)).getDeclaredField("CODEC");
        field.setAccessible(true);
        return (Codec<?>) field.get(null);
    }

    private static List<String> lines(String name) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Path sample : Promised.samples(name)) {
            lines.addAll(Files.readAllLines(sample));
        }
        return lines;
    }
}
