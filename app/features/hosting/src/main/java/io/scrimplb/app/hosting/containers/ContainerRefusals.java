package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.MemberProblems;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Collects the reasons why containers are not served, and makes one problem of each cause. Not thread-safe. */
final class ContainerRefusals {
    private static final String CONTAINERS = "containers";

    /** Finds the name of the router or service in a reason that begins with a label. */
    private static final Pattern OWN_NAME = Pattern.compile("^(traefik\\.http\\.(?:routers|services)\\.)[^.=]+(?=\\.)");

    /** The list of containers may always be this long, even beside a long hint. */
    private static final int MIN_LIST_CHARS = 100;

    /** For each cause, the problems by the name of their container. */
    private final Map<Problem, Map<String, Problem>> byCause = new LinkedHashMap<>();

    /** Returns the argument {@code containers} for a problem that other containers may share. */
    static String nameOf(Container container) {
        return "container " + UntrustedText.printable(container.name());
    }

    void add(Container container, Problem problem) {
        Problem cause = problem.argument(CONTAINERS).isEmpty()
                ? problem
                : problem.withArgument(CONTAINERS, "")
                        .withArguments(text -> OWN_NAME.matcher(text).replaceFirst("$1*"));
        byCause.computeIfAbsent(cause, unused -> new LinkedHashMap<>())
                .merge(
                        UntrustedText.printable(container.name()),
                        problem,
                        (first, second) -> cause.withArgument(CONTAINERS, first.argument(CONTAINERS)));
    }

    /** @param advice completes the hint of a problem; called once for each cause */
    List<Problem> problems(UnaryOperator<Problem> advice) {
        List<Problem> problems = new ArrayList<>();
        byCause.forEach((cause, byContainer) -> {
            if (byContainer.size() == 1) {
                problems.add(advice.apply(byContainer.values().iterator().next()));
            } else {
                Problem complete = advice.apply(cause);
                problems.add(complete.withArgument(CONTAINERS, list(List.copyOf(byContainer.keySet()), complete)));
            }
        });
        return problems;
    }

    /** Lists as many names as a backend can report without cutting the hint. */
    private static String list(List<String> names, Problem cause) {
        int used = cause.arguments().entrySet().stream()
                .mapToInt(argument ->
                        argument.getKey().length() + argument.getValue().length())
                .sum();
        int room = Math.max(MIN_LIST_CHARS, MemberProblems.MAX_ARGUMENT_CHARS - used - CONTAINERS.length());
        int shown = 1;
        while (shown < names.size() && list(names, shown + 1).length() <= room) {
            shown++;
        }
        return list(names, shown);
    }

    private static String list(List<String> names, int shown) {
        return "containers " + Problem.listed(names, shown);
    }
}
