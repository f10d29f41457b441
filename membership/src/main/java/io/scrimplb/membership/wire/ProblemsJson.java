package io.scrimplb.membership.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.MemberProblems;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts the problems of a member to JSON and back. {@link MemberProblems} cuts what is beyond its limits. */
final class ProblemsJson {
    private static final String PROBLEMS = "problems";
    private static final String TARGETS = "targets";

    private ProblemsJson() {}

    static void write(MemberProblems report, ObjectNode json) {
        ArrayNode problems = json.putArray(PROBLEMS);
        for (MemberProblems.Entry one : report.problems()) {
            problems.addObject()
                    .put("kind", one.kind())
                    .put("name", one.name())
                    .put("endpoint", one.endpoint())
                    .put("error", one.error())
                    .put("message", one.message());
        }
        ArrayNode targets = json.putArray(TARGETS);
        new TreeMap<>(report.targets())
                .forEach((port, target) -> targets.addObject().put("port", port).put("target", target));
    }

    static DecodedMessage read(JsonNode json) {
        JsonNode problems = json.path(PROBLEMS);
        JsonNode targets = json.path(TARGETS);
        if (!problems.isArray()
                || problems.size() > MemberProblems.MAX_PROBLEMS
                || !targets.isArray()
                || targets.size() > MemberProblems.MAX_TARGETS) {
            return new DecodedMessage.Malformed("problems or targets is no list, or too long");
        }
        List<MemberProblems.Entry> entries = new ArrayList<>();
        for (JsonNode one : problems) {
            entries.add(new MemberProblems.Entry(
                    one.path("kind").asText(),
                    one.path("name").asText(),
                    one.path("endpoint").asText(),
                    one.path("error").asBoolean(),
                    one.path("message").asText()));
        }
        Map<Integer, String> byPort = new HashMap<>();
        targets.forEach(
                one -> byPort.put(one.path("port").asInt(), one.path("target").asText()));
        return DecodedMessage.of(new WireMessage.OwnProblems(new MemberProblems(entries, byPort)));
    }
}
