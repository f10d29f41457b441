package io.scrimplb.io;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static io.scrimplb.io.JsonBinding.STANDARD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.io.JsonBinding.SkipInvalid;
import java.net.URI;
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

class JsonBindingTest {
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

    private record Link(URI target, Optional<Double> seconds) {}

    private record Moves(
            @JsonProperty(required = true) @SkipInvalid List<MovedTo> moves) {}

    private record MovesByName(@SkipInvalid Map<String, MovedTo> moves) {}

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

        assertThat(STANDARD.toText(report)).isEqualTo(text);
        assertThat(STANDARD.fromText(text, Report.class)).isEqualTo(report);
    }

    @Test
    void optionalFieldsMayBeAbsentAndUnknownFieldsAreIgnored() {
        Report report =
                STANDARD.fromText(json("{'name':'a','state':'RUNNING','pause':null,'later':[1]}"), Report.class);

        assertThat(report)
                .isEqualTo(new Report("a", State.RUNNING, Optional.empty(), null, false, List.of(), Map.of()));
        assertThat(STANDARD.toText(report))
                .isEqualTo(json("{'name':'a','state':'running','fit':false,'events':[],'by-state':{}}"));
    }

    @Test
    void annotationsRenameFlattenAndLeaveOutFields() {
        Annotated empty = new Annotated(1, Optional.empty(), "", 0, false, new MovedTo(80));
        Annotated full = new Annotated(1, Optional.of("2"), "0", 3, true, new MovedTo(80));

        assertThat(STANDARD.toText(empty)).isEqualTo(json("{'v':1,'version':null,'listen-port':80}"));
        assertThat(STANDARD.fromText(STANDARD.toText(empty), Annotated.class)).isEqualTo(empty);
        assertThat(STANDARD.fromText(STANDARD.toText(full), Annotated.class)).isEqualTo(full);
    }

    @Test
    void aConversionGivesAFormToAnotherType() {
        JsonBinding binding = STANDARD.with(URI.class, String.class, URI::toString, URI::create);

        String text = binding.toText(new Link(URI.create("/a"), Optional.of(Double.NaN)));

        assertThat(text).isEqualTo(json("{'target':'/a'}"));
        assertThat(binding.fromText(text, Link.class)).isEqualTo(new Link(URI.create("/a"), Optional.empty()));
        assertThatThrownBy(() -> binding.fromText(json("{'target':'a secret'}"), Link.class))
                .hasMessage("target: is not valid");
    }

    @Test
    void aListCanSkipInvalidElementsAndCanBeRequired() {
        assertThat(STANDARD.fromText(json("{'moves':[{'listen-port':0},7,{'listen-port':80}]}"), Moves.class))
                .isEqualTo(new Moves(List.of(new MovedTo(80))));
        assertThatThrownBy(() -> STANDARD.fromText("{}", Moves.class)).hasMessage("moves: is missing");
    }

    @Test
    void aMapCanSkipInvalidEntries() {
        assertThat(STANDARD.fromText(
                        json("{'moves':{'a':{'listen-port':0},'b':{'listen-port':80}}}"), MovesByName.class))
                .isEqualTo(new MovesByName(Map.of("b", new MovedTo(80))));
    }

    @Test
    void absentNumbersAndStringsCanBeReadAsZeroAndAreStillWritten() {
        JsonBinding binding = STANDARD.withZeroForAbsent();

        assertThat(binding.toText(binding.fromText("{}", Counter.class))).isEqualTo(json("{'name':'','count':0}"));
    }

    @Test
    void anUnwrappedRecordCanBeOptional() {
        for (Step step : List.of(new Step("a", Optional.empty()), new Step("a", Optional.of(new MovedTo(80))))) {
            assertThat(STANDARD.fromText(STANDARD.toText(step), Step.class)).isEqualTo(step);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {                                                                       | is not valid JSON
            []                                                                      | must be an object
            {'state':'running'}                                                     | name: is missing
            {'name':5}                                                              | name: must be a string
            {'name':'a','state':'gone'}                                             | state: is not a known value
            {'name':'a','state':'running','started-at':'noon'}                      | started-at: is not valid
            {'name':'a','state':'running','pause':'5'}                              | pause: must be a whole number in range
            {'name':'a','state':'running','fit':1}                                  | fit: must be true or false
            {'name':'a','state':'running','events':{}}                              | events: must be a list
            {'name':'a','state':'running','events':[null]}                          | events[0].type: is missing or not known
            {'name':'a','state':'running','events':[{'type':'java.io.File'}]}       | events[0].type: is missing or not known
            {'name':'a','state':'running','events':[{'type':'moved-to','listen-port':0}]}    | events[0]: the port must be positive
            {'name':'a','state':'running','events':[{'type':'moved-to','listen-port':4294967376}]} | events[0].listen-port: must be a whole number in range
            {'name':'a','state':'running','by-state':{'running':[1,1.5]}}           | by-state[0][1]: must be a whole number in range
            """)
    void aWrongValueIsRefusedWithItsPath(String text, String message) {
        assertThatThrownBy(() -> STANDARD.fromText(json(text), Report.class))
                .isInstanceOf(JsonBindingException.class)
                .hasMessage(message);
    }
}
