package io.scrimplb.io;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.scrimplb.io.Json.SkipInvalid;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonTest {
    private enum State {
        RUNNING,
        ROLLED_BACK
    }

    private sealed interface Event {}

    private record Stopped() implements Event {}

    private record MovedTo(int listenPort) implements Event {
        MovedTo {
            if (listenPort < 1) {
                throw new IllegalArgumentException("the port must be positive");
            }
        }
    }

    private record Report(
            String name,
            State state,
            Optional<Instant> startedAt,
            @Nullable Duration pause,
            boolean fit,
            List<Event> events,
            Map<State, Set<Long>> byState) {}

    private record Annotated(
            @JsonProperty("v") int format,
            @JsonInclude(ALWAYS) Optional<String> version,
            @JsonInclude(NON_DEFAULT) String why,
            @JsonInclude(NON_DEFAULT) long count,
            @JsonInclude(NON_DEFAULT) boolean asks,
            @JsonUnwrapped MovedTo move) {}

    private record Probe(
            Optional<InetAddress> address,
            Optional<Double> seconds,
            List<String> names,
            Map<String, String> labels,
            Map<State, Integer> counts,
            byte @Nullable [] key) {
        public boolean isSlow() {
            return seconds.isPresent();
        }
    }

    @Json.EpochMillis
    private record Times(Instant last, List<Instant> all) {}

    private static final class Secret {
        public final String text = "hidden";
    }

    private record Moves(
            @JsonProperty(required = true) @SkipInvalid List<MovedTo> moves) {}

    private record MovesByName(@SkipInvalid Map<String, MovedTo> moves) {}

    @Json.EmptyIfMissing
    private record Counter(String name, long count) {}

    private record Step(String name, @JsonUnwrapped Optional<MovedTo> move) {}

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    @Test
    void aRecordIsAnObjectWithNamesInKebabCase() {
        Report report = new Report(
                "blog",
                State.ROLLED_BACK,
                Optional.of(Instant.EPOCH),
                Duration.ofSeconds(2),
                true,
                List.of(new Stopped(), new MovedTo(80)),
                Map.of(State.RUNNING, Set.of(1L << 40)));
        String text = json("{'name':'blog','state':'rolled-back','started-at':'1970-01-01T00:00:00Z','pause':2000,"
                + "'fit':true,'events':[{'type':'stopped'},{'type':'moved-to','listen-port':80}],"
                + "'by-state':{'running':[1099511627776]}}");

        assertThat(Json.text(report)).isEqualTo(text);
        assertThat(Json.read(text, Report.class)).isEqualTo(report);
    }

    @Test
    void optionalFieldsMayBeAbsentAndUnknownFieldsAreIgnored() {
        Report report = Json.read(json("{'name':'a','state':'running','pause':null,'later':[1]}"), Report.class);

        assertThat(report)
                .isEqualTo(new Report("a", State.RUNNING, Optional.empty(), null, false, List.of(), Map.of()));
        assertThat(Json.text(report))
                .isEqualTo(json("{'name':'a','state':'running','fit':false,'events':[],'by-state':{}}"));
    }

    @Test
    void annotationsRenameFlattenAndLeaveOutFields() {
        Annotated empty = new Annotated(1, Optional.empty(), "", 0, false, new MovedTo(80));
        Annotated full = new Annotated(1, Optional.of("2"), "0", 3, true, new MovedTo(80));

        assertThat(Json.text(empty)).isEqualTo(json("{'v':1,'version':null,'listen-port':80}"));
        assertThat(Json.read(Json.text(empty), Annotated.class)).isEqualTo(empty);
        assertThat(Json.read(Json.text(full), Annotated.class)).isEqualTo(full);
    }

    @Test
    void aListCanSkipInvalidElementsAndCanBeRequired() {
        assertThat(Json.read(json("{'moves':[{'listen-port':0},7,{'listen-port':80}]}"), Moves.class))
                .isEqualTo(new Moves(List.of(new MovedTo(80))));
        assertThatThrownBy(() -> Json.read("{}", Moves.class)).hasMessage("moves: is missing");
    }

    @Test
    void aMapCanSkipInvalidEntries() {
        assertThat(Json.read(json("{'moves':{'a':{'listen-port':0},'b':{'listen-port':80}}}"), MovesByName.class))
                .isEqualTo(new MovesByName(Map.of("b", new MovedTo(80))));
    }

    @Test
    void absentNumbersAndStringsCanBeReadAsZeroAndAreStillWritten() {

        assertThat(Json.text(Json.read("{}", Counter.class))).isEqualTo(json("{'name':'','count':0}"));
    }

    @Test
    void anUnwrappedRecordCanBeOptional() {
        for (Step step : List.of(new Step("a", Optional.empty()), new Step("a", Optional.of(new MovedTo(80))))) {
            assertThat(Json.read(Json.text(step), Step.class)).isEqualTo(step);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {                                                                       | is not valid JSON
            []                                                                      | must be an object
            {'state':'running'}                                                     | name: is missing
            null                                                                    | must be an object
            {} {}                                                                   | is not valid JSON
            {'name':'a','name':'b'}                                                 | is not valid JSON
            {'name':null}                                                           | name: is missing
            {'name':true}                                                           | name: must be a string
            {'name':'a','state':0}                                                  | state: is not a known value
            {'name':'a','state':'0'}                                                | state: is not a known value
            {'name':'a','state':''}                                                 | state: is not a known value
            {'name':'a','state':'running','fit':'true'}                             | fit: must be true or false
            {'name':'a','state':'running','pause':''}                               | pause: must be a whole number in range
            {'name':'a','state':'running','events':[{'type':'moved-to'}]}           | events[0].listen-port: is missing
            {'name':5}                                                              | name: must be a string
            {'name':'a','state':'gone'}                                             | state: is not a known value
            {'name':'a','state':'running','started-at':'noon'}                      | started-at: is not valid
            {'name':'a','state':'running','pause':'5'}                              | pause: must be a whole number in range
            {'name':'a','state':'running','fit':1}                                  | fit: must be true or false
            {'name':'a','state':'running','events':{}}                              | events: must be a list
            {'name':'a','state':'running','events':[null]}                          | events[0]: is missing
            {'name':'a','state':'running','events':[{'type':'java.io.File'}]}       | events[0].type: is missing or not known
            {'name':'a','state':'running','events':[{'type':'moved-to','listen-port':0}]}    | events[0]: the port must be positive
            {'name':'a','state':'running','events':[{'type':'moved-to','listen-port':4294967376}]} | events[0].listen-port: must be a whole number in range
            {'name':'a','state':'running','by-state':{'running':[1,1.5]}}           | by-state[0][1]: must be a whole number in range
            """)
    void aWrongValueIsRefusedWithItsPath(String text, String message) {
        assertThatThrownBy(() -> Json.read(json(text), Report.class))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'address':'localhost'}   | address: is not valid
            {'seconds':1e999}         | seconds: must be a number
            {'seconds':'NaN'}         | seconds: must be a number
            {'names':'a'}             | names: must be a list
            {'names':''}              | names: must be a list
            {'names':['a',null]}      | names[1]: is missing
            {'names':[1]}             | names[0]: must be a string
            {'labels':'a'}            | labels: must be an object
            {'labels':{'a':null}}     | labels[0]: is missing
            {'counts':{'secret':1}}   | counts: is not a known value
            {'key':[1]}               | key: must be a string
            """)
    void valuesAreNeitherCoercedNorResolved(String text, String message) {
        assertThatThrownBy(() -> Json.read(json(text), Probe.class))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(message);
    }

    @Test
    void onlyComponentsWithAValueAreWritten() {
        Probe probe = new Probe(
                Optional.empty(), Optional.of(Double.NaN), List.of(), Map.of(), Map.of(State.ROLLED_BACK, 1), null);

        assertThat(Json.text(probe)).isEqualTo(json("{'names':[],'labels':{},'counts':{'rolled-back':1}}"));
    }

    @Test
    void otherClassesThanRecordsAreNotWritten() {
        assertThatThrownBy(() -> Json.text(new Secret())).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void instantsCanBeStoredAsMilliseconds() {
        Times times = new Times(Instant.ofEpochMilli(5), List.of(Instant.ofEpochMilli(3)));

        assertThat(Json.text(times)).isEqualTo(json("{'last':5,'all':[3]}"));
        assertThat(Json.read(Json.text(times), Times.class)).isEqualTo(times);
    }

    @Test
    void nestingIsLimited() {
        var shallow = Json.reader(StreamReadConstraints.builder().maxNestingDepth(2));

        assertThatThrownBy(() -> shallow.readTree("[[[]]]")).isInstanceOf(JsonProcessingException.class);
        assertThatThrownBy(() -> Json.parse("[".repeat(101) + "]".repeat(101)))
                .isInstanceOf(JsonProcessingException.class);
    }

    @Test
    void unknownAndNullFieldsCanBeRefused() {
        assertThatThrownBy(() -> Json.readExactly(Json.object().putNull("name"), Counter.class))
                .hasMessage("name: must not be null");
        assertThatThrownBy(() -> Json.readExactly(Json.object().put("cuont", 1), Counter.class))
                .hasMessage("has an unknown field 'cuont'; use only count, name");
        assertThatThrownBy(() -> Json.readExactly(
                        Json.object().put("name", "a").put("count", 1).putNull("\n"), Counter.class))
                .hasMessage("has an unknown field; use only count, name");
    }
}
