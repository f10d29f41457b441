package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Collects problems, so that a user sees all of them at once. Not thread-safe. */
public final class ProblemList {
    /** Prevents the errors of a broken file from flooding the terminal. */
    static final int MAX_PROBLEMS = 100;

    private final List<Problem> problems = new ArrayList<>();
    private int omitted;

    public void add(ValueOrigin origin, String path, String message) {
        add(SettingProblem.VALUE_INVALID.at(origin, path, message));
    }

    public void add(Problem problem) {
        if (problems.size() == MAX_PROBLEMS) {
            omitted++;
            return;
        }
        problems.add(problem);
    }

    /** Adds a problem with the value of a key. */
    public void add(Values values, Key<?> key, String message) {
        add(values.origin(key), values.path(key), message);
    }

    /**
     * Returns whether the limit has been reached. Further problems are only counted, so callers need not build detailed
     * messages.
     */
    boolean isFull() {
        return problems.size() == MAX_PROBLEMS;
    }

    public boolean isEmpty() {
        return problems.isEmpty();
    }

    /** Returns the problems found in files, sorted by line, followed by all other problems. */
    public List<Problem> list() {
        List<Problem> sorted = new ArrayList<>(problems);
        sorted.sort(Comparator.comparing((Problem problem) -> problem.origin() instanceof ValueOrigin.InFile ? 0 : 1)
                .thenComparingInt(problem -> problem.origin() instanceof ValueOrigin.InFile in ? in.line() : 0)
                .thenComparingInt(problem -> problem.origin() instanceof ValueOrigin.InFile in ? in.column() : 0));
        if (omitted > 0) {
            sorted.add(more(omitted));
        }
        return List.copyOf(sorted);
    }

    /**
     * Truncates a list to {@value #MAX_PROBLEMS} problems. If problems are omitted, appends an entry that says how
     * many.
     */
    public static List<Problem> shortened(List<Problem> all) {
        if (all.size() <= MAX_PROBLEMS) {
            return all;
        }
        List<Problem> first = new ArrayList<>(all.subList(0, MAX_PROBLEMS));
        first.add(more(all.size() - MAX_PROBLEMS));
        return first;
    }

    private static Problem more(int omitted) {
        return SettingProblem.VALUE_INVALID.at(ValueOrigin.DEFAULT, "", "and " + omitted + " more problems");
    }
}
