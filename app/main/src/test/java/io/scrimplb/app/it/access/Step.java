package io.scrimplb.app.it.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One event of a {@link ProtectionIT} sequence, such as {@code define a /admin label whole}. {@link Installation#perform}
 * explains them. A step that does not apply does nothing, so any part of a sequence is a valid sequence.
 */
record Step(List<String> words) {
    private static final Pattern CHOICE = Pattern.compile("\\((.*?)\\)");
    private static final String DEFINE =
            "define (a|b) (/|/|/v1|/admin) (file|label|host|dotted|console) (open|open|whole|whole|path)";

    /** Each line is a weight and a step, or several that belong together. APP is a route that has been defined before. */
    private static final List<String> KINDS = """
            4 %s
            1 define APP (file|label|host|dotted|console) (open|whole|path)
            3 protect APP (open|whole|path)
            2 rename APP (keeping|dropping)
            3 delete APP
            2 move (a|b)
            2 override APP (on|on|off) (lb1|lb2)
            1 second-password APP (lb1|lb2)
            2 default (file|file|console) (on|on|off)
            1 (reopen|tidy) APP
            3 (stop|start|remove|recreate) (a|b)
            1 (stop|remove) a; (stop|remove) b; start b
            1 (stop|remove) b; (stop|remove) a; start (a|b); start (a|b)
            2 engine (lb1|backend) (off|off|on)
            1 resolver (off|on)
            2 (terminate|kill|boot) (lb1|lb2|backend)
            2 (terminate|kill) lb1; boot lb1
            1 tunnel (auto|on|off)
            3 invite (lb1|lb2|lb2) (reachable|unreachable)
            2 invite lb2 reachable; (calm|repair); invite lb1 (reachable|unreachable)
            1 restore (lb1|lb2)
            2 cut (lb1 lb2|lb1 backend|lb2 backend)
            1 repair
            1 calm
            """.formatted(DEFINE)
            .lines()
            .flatMap(line -> Stream.generate(() -> line.substring(2)).limit(line.charAt(0) - '0'))
            .toList();

    /** Parses steps that are separated by semicolons. */
    static List<Step> parse(String sequence) {
        return Stream.of(sequence.split(";"))
                .map(step -> new Step(List.of(step.strip().split("\\s+"))))
                .toList();
    }

    static String text(List<Step> steps) {
        return steps.stream().map(Step::toString).collect(Collectors.joining("; "));
    }

    /** Returns at least {@code length} steps, which begin by defining some applications. */
    static List<Step> generate(long seed, int length) {
        Random random = new Random(new Random(seed).nextLong());
        List<Step> steps = new ArrayList<>();
        List<String> routes = new ArrayList<>();
        // Each sequence omits some kinds of steps, so that the others meet more often (Groce et al., "Swarm testing",
        // 2012).
        List<String> omitted =
                KINDS.stream().distinct().filter(kind -> random.nextInt(3) == 0).toList();
        List<String> kinds =
                KINDS.stream().filter(kind -> !omitted.contains(kind)).toList();
        int definitions = 3 + random.nextInt(4);
        while (steps.size() < length) {
            String kind = steps.size() < definitions ? DEFINE : pick(kinds, random);
            String chosen = CHOICE.matcher(kind)
                    .replaceAll(choice -> pick(List.of(choice.group(1).split("\\|")), random));
            for (Step step : parse(routes.isEmpty() ? chosen : chosen.replace("APP", pick(routes, random)))) {
                steps.add(step);
                if (step.word(0).equals("define")) {
                    routes.add(step.word(1) + " " + step.word(2));
                }
            }
        }
        return steps;
    }

    private static String pick(List<String> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    String word(int index) {
        return words.get(index);
    }

    @Override
    public String toString() {
        return String.join(" ", words);
    }
}
