package io.scrimplb.membership.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Converts an inquiry about an application, and its answer, to JSON and back. */
final class InquiryJson {
    private static final String NUMBER = "number";
    private static final String APPLICATION = "application";
    private static final String STATE = "state";
    private static final String URLS = "urls";
    private static final String NOTES = "notes";
    private static final String QUESTION = "question";
    private static final String TAKES_AWAY = "takes-away";

    private InquiryJson() {}

    static void write(Inquiry inquiry, ObjectNode json) {
        json.put(NUMBER, inquiry.number()).put(QUESTION, inquiry.question().name());
        ApplicationJson.write(inquiry.application(), json.putObject(APPLICATION));
    }

    static void write(Placement placement, ObjectNode json) {
        json.put(NUMBER, placement.number()).put(STATE, placement.state().name());
        placement.urls().forEach(json.putArray(URLS)::add);
        placement.notes().forEach(json.putArray(NOTES)::add);
        placement.takesAway().forEach(json.putArray(TAKES_AWAY)::add);
    }

    static DecodedMessage readInquiry(JsonNode json) {
        Optional<Inquiry.Question> question = Arrays.stream(Inquiry.Question.values())
                .filter(one -> one.name().equals(json.path(QUESTION).asText()))
                .findFirst();
        if (question.isEmpty()) {
            return new DecodedMessage.Malformed("its question is not known");
        }
        try {
            return DecodedMessage.of(new WireMessage.Ask(new Inquiry(
                    json.path(NUMBER).asLong(), question.get(), ApplicationJson.read(json.path(APPLICATION)))));
        } catch (ApplicationJson.InvalidApplication e) {
            return new DecodedMessage.Malformed("its application is not valid: " + e.getMessage());
        }
    }

    static DecodedMessage readAnswer(JsonNode json) {
        for (Placement.State state : Placement.State.values()) {
            if (state.name().equals(json.path(STATE).asText())) {
                return DecodedMessage.of(new WireMessage.Answer(new Placement(
                        json.path(NUMBER).asLong(),
                        state,
                        lines(json.path(URLS)),
                        lines(json.path(NOTES)),
                        lines(json.path(TAKES_AWAY)))));
            }
        }
        return new DecodedMessage.Malformed("its state is not known");
    }

    private static List<String> lines(JsonNode list) {
        List<String> lines = new ArrayList<>();
        list.forEach(line -> lines.add(line.asText()));
        return lines;
    }
}
