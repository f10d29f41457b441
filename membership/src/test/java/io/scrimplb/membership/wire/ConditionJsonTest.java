package io.scrimplb.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.HostLoad;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConditionJsonTest {
    private final WireCodec codec = new WireCodec();

    static List<WireMessage> messages() {
        HostLoad load =
                new HostLoad(1 / 3.0, 64, 0, Long.MAX_VALUE, Optional.of(new HostLoad.Traffic(7, Long.MAX_VALUE)));
        return List.of(
                new WireMessage.Condition(1, new BackendCondition(Optional.empty(), Set.of(), Optional.empty())),
                new WireMessage.Condition(
                        Long.MAX_VALUE,
                        new BackendCondition(
                                Optional.of(new DrainRequest(7, true, Set.of("a", "b"), Map.of())),
                                Set.of("b", "c.d_e-f"),
                                Optional.of(load))),
                new WireMessage.Condition(
                        2,
                        new BackendCondition(
                                Optional.of(new DrainRequest(1, false, Set.of(), Map.of("a", HoldMode.SLEEP))),
                                Set.of(),
                                Optional.empty())),
                new WireMessage.Progress(new DrainProgress(
                        2,
                        Map.of(),
                        Set.of(),
                        List.of(),
                        Map.of(
                                "a",
                                new ApplicationUsage(
                                        1,
                                        2,
                                        List.of(new ApplicationUsage.OfEndpoint(
                                                "3000", ApplicationUsage.EndpointRole.WITHDRAWN, true, 3, 4)),
                                        Map.of("", ApplicationUsage.VersionState.REPLACED),
                                        true)))),
                new WireMessage.Progress(new DrainProgress(1, Map.of(), Set.of(), List.of(), Map.of())),
                new WireMessage.Progress(new DrainProgress(
                        7, Map.of("a", 1, "b", Integer.MAX_VALUE), Set.of("b"), List.of(), Map.of())));
    }

    @ParameterizedTest
    @MethodSource("messages")
    void messagesAreDecodedAsEncoded(WireMessage message) {
        byte[] bytes = codec.encode(message);

        assertThat(codec.decode(bytes, 0, bytes.length)).isEqualTo(DecodedMessage.of(message));
    }

    @Test
    void moreHoldsThanAMemberHasApplicationsAreRefused() {
        Map<String, HoldMode> holds = IntStream.rangeClosed(0, WireLimits.APPLICATIONS)
                .boxed()
                .collect(Collectors.toMap(i -> "a" + i, i -> HoldMode.PAUSE));

        byte[] bytes = codec.encode(new WireMessage.Condition(
                1,
                new BackendCondition(
                        Optional.of(new DrainRequest(1, false, Set.of(), holds)), Set.of(), Optional.empty())));

        assertThat(codec.decode(bytes, 0, bytes.length)).isInstanceOf(DecodedMessage.Malformed.class);
    }

    /** So that it never has to be left out or cut. */
    @Test
    void longestConditionFitsIntoAMessageOfAMemberWithAToken() {
        Set<String> names = IntStream.range(0, 400)
                .mapToObj(i -> "application" + i + "-".repeat(50))
                .collect(Collectors.toSet());

        byte[] bytes = codec.encode(new WireMessage.Condition(
                Long.MAX_VALUE,
                new BackendCondition(
                        Optional.of(new DrainRequest(7, true, names, Map.of())),
                        names,
                        Optional.of(
                                new HostLoad(0.1, 1, 1, 1, Optional.of(new HostLoad.Traffic(7, Long.MAX_VALUE)))))));

        assertThat(bytes).hasSizeLessThan(WireLimits.MESSAGE_BYTES);
    }

    /** The messages lack required fields, so the binding would refuse them for another reason if it came first. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            not-ready    | "a%d"   | "type":"condition","not-ready":[%s]
            applications | "a%d"   | "type":"condition","drain":{"applications":[%s]}
            holds        | "a%d":1 | "type":"condition","drain":{"holds":{%s}}
            needed       | "a%d"   | "type":"progress","needed":[%s]
            in-flight    | "a%d":1 | "type":"progress","in-flight":{%s}
            usage        | "a%d":1 | "type":"progress","usage":{%s}
            versions     | "a%d":1 | "type":"progress","usage":{"blog":{"versions":{%s}}}
            """)
    void tooManyNamesAreRefusedBeforeTheyAreHashed(String field, String entry, String fields) {
        String entries = IntStream.rangeClosed(0, WireLimits.APPLICATIONS)
                .mapToObj(entry::formatted)
                .collect(Collectors.joining(","));
        byte[] bytes = ("{\"v\":1," + fields.formatted(entries) + "}").getBytes(StandardCharsets.UTF_8);

        assertThat(codec.decode(bytes, 0, bytes.length))
                .isEqualTo(new DecodedMessage.Malformed(field + " has too many entries"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"type\":\"condition\"",
                "\"type\":\"condition\",\"sequence\":0",
                "\"type\":\"condition\",\"sequence\":1.5",
                "\"type\":\"condition\",\"sequence\":1,\"drain\":true",
                "\"type\":\"condition\",\"sequence\":1,\"drain\":{\"applications\":[\"blog\"]}",
                "\"type\":\"condition\",\"sequence\":1,\"drain\":{\"number\":1,\"applications\":[1]}",
                "\"type\":\"condition\",\"sequence\":1,\"not-ready\":[\"a b\"]",
                "\"type\":\"condition\",\"sequence\":1,\"load\":7",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":0,\"cores\":1,\"memory-used-bytes\":1,\"memory-bytes\":1,\"network\":{\"received-bytes\":1,\"sent-bytes\":-1}}",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":0,\"cores\":1,\"memory-used-bytes\":1,\"memory-bytes\":1,\"network\":{\"received-bytes\":1,\"sent-bytes\":1e999}}",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":1.1,\"cores\":1,\"memory-used-bytes\":1,\"memory-bytes\":1}",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":1e999,\"cores\":1,\"memory-used-bytes\":1,\"memory-bytes\":1}",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":0,\"cores\":0,\"memory-used-bytes\":1,\"memory-bytes\":1}",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":0,\"cores\":1,\"memory-used-bytes\":2,\"memory-bytes\":1}",
                "\"type\":\"condition\",\"sequence\":1,\"load\":{\"cpu\":0,\"cores\":1,\"memory-used-bytes\":0,\"memory-bytes\":0}",
                "\"type\":\"condition\",\"sequence\":1,\"drain\":{\"number\":1,\"holds\":[\"blog\"]}",
                "\"type\":\"condition\",\"sequence\":1,\"drain\":{\"number\":1,\"holds\":{\"blog\":\"FOR_EVER\"}}",
                "\"type\":\"condition\",\"sequence\":1,\"drain\":{\"number\":1,\"holds\":{\"a b\":\"PAUSE\"}}",
                "\"type\":\"progress\",\"number\":1",
                "\"type\":\"progress\",\"in-flight\":{}",
                "\"type\":\"progress\",\"number\":1,\"in-flight\":{\"blog\":0}",
                "\"type\":\"progress\",\"number\":1,\"in-flight\":{\"a b\":1}",
                "\"type\":\"progress\",\"number\":1,\"in-flight\":{\"blog\":\"1\"}",
                "\"type\":\"progress\",\"number\":1,\"in-flight\":{},\"needed\":{}",
                "\"type\":\"problems\",\"problems\":[]",
                "\"type\":\"problems\",\"targets\":[]",
            })
    void malformedMessagesAreRefused(String fields) {
        byte[] bytes = ("{\"v\":1," + fields + "}").getBytes(StandardCharsets.UTF_8);

        assertThat(codec.decode(bytes, 0, bytes.length)).isInstanceOf(DecodedMessage.Malformed.class);
    }
}
