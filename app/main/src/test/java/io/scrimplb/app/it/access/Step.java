package io.scrimplb.app.it.access;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One event of a {@link ProtectionIT} sequence, such as {@code define a /admin label whole}. {@link Installation#perform}
 * explains them. A step that does not apply does nothing, so any part of a sequence is a valid sequence.
 */
record Step(List<String> words) {
    /** Parses steps that are separated by semicolons. */
    static List<Step> parse(String sequence) {
        return Stream.of(sequence.split(";"))
                .filter(step -> !step.isBlank())
                .map(step -> new Step(List.of(step.strip().split("\\s+"))))
                .toList();
    }

    static String text(List<Step> steps) {
        return steps.stream().map(Step::toString).collect(Collectors.joining("; "));
    }

    /** Returns the name under which the step is counted, which omits the site and the route. */
    String event() {
        return switch (word(0)) {
            case "terminate", "kill", "constraint", "config", "resolver", "restore" -> word(0) + " " + word(1);
            case "engine", "invite", "network", "damage-guards" -> word(0) + " " + word(2);
            case "override", "rename", "protect" -> word(0) + " " + word(3);
            case "default", "reopen-defaults" -> toString();
            default -> word(0);
        };
    }

    String word(int index) {
        return words.get(index);
    }

    @Override
    public String toString() {
        return String.join(" ", words);
    }
}
