package io.scrimplb.app.files.server;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The access rules of one or more {@code .htaccess} files. They are combined as in Apache 2.4: a later
 * rule replaces an earlier one, and rules for file names take precedence over rules for whole directories.
 *
 * @param broken whether an {@code .htaccess} file could not be read. If so, all access is denied
 */
record Htaccess(List<Rule> rules, boolean broken) {

    static final Htaccess NONE = new Htaccess(List.of(), false);
    static final Htaccess BROKEN = new Htaccess(List.of(), true);

    /** Maximum number of rules for a directory, including inherited rules. */
    static final int MAX_RULES = 200;

    /**
     * Maximum total {@linkplain NamePattern#size size} of the patterns in a directory's rules, including inherited
     * rules.
     */
    private static final int MAX_PATTERN_SIZE = 32 * 1024;

    /** Apache's independent access checks. A request must pass all of them. */
    enum Check {
        REQUIRE,
        ALLOW_DENY,
        /** A refusal by a directive such as {@code RewriteRule} or inside {@code <If>}, which no later rule lifts. */
        PATH
    }

    /**
     * @param names the file names that the rule applies to, or null for the whole directory
     * @param paths the paths that the rule applies to, or null for all
     */
    record Rule(@Nullable NamePattern names, @Nullable Paths paths, Check check, boolean denies) {}

    /**
     * A set of request paths.
     *
     * @param prefix the beginning of a path, which is removed before the pattern is applied
     * @param relative whether the prefix is the directory of the {@code .htaccess} file
     */
    record Paths(NamePattern pattern, boolean negated, boolean relative, String prefix) {
        boolean contains(NamePattern.Name path) {
            return path.toString().startsWith(prefix) && pattern.matches(path, prefix.length()) != negated;
        }
    }

    /**
     * Returns the effective rules of a subdirectory.
     *
     * @param inner the rules in the subdirectory's own {@code .htaccess} file
     * @param directory the request path of the subdirectory, with a trailing slash
     */
    Htaccess with(Htaccess inner, String directory) {
        List<Rule> all = new ArrayList<>(rules);
        if (inner.denies("", List.of())) {
            // The subdirectory denies all access, so drop inherited exceptions such as "allow *.css". This is
            // deliberately stricter than Apache.
            all.removeIf(rule -> rule.names() != null && !rule.denies());
        }
        for (Rule rule : inner.rules) {
            Paths paths = rule.paths();
            all.add(
                    paths == null || !paths.relative()
                            ? rule
                            : new Rule(
                                    rule.names(),
                                    new Paths(paths.pattern(), paths.negated(), true, directory),
                                    rule.check(),
                                    rule.denies()));
        }
        return broken || inner.broken || exceedLimits(all) ? BROKEN : new Htaccess(all, false);
    }

    /** Returns whether there is nothing to check. */
    boolean isEmpty() {
        return rules.isEmpty() && !broken;
    }

    static boolean exceedLimits(List<Rule> rules) {
        return rules.size() > MAX_RULES || patternSize(rules) > MAX_PATTERN_SIZE;
    }

    /** Returns an upper estimate of the heap that the rules use. */
    int heapBytes() {
        return 256 * (rules.size() + 1) + 40 * patternSize(rules);
    }

    private static int patternSize(List<Rule> rules) {
        int size = 0;
        for (Rule rule : rules) {
            NamePattern names = rule.names();
            size += names == null ? 0 : names.size();
            Paths paths = rule.paths();
            size += paths == null ? 0 : paths.pattern().size();
        }
        return size;
    }

    /**
     * Returns whether access to a file is denied. The empty name stands for the directory itself.
     *
     * @param paths the request paths that lead to the file
     */
    boolean denies(String name, List<String> paths) {
        try {
            NamePattern.Name limited = new NamePattern.Name(name);
            return broken
                    || denies(Check.REQUIRE, limited)
                    || denies(Check.ALLOW_DENY, limited)
                    || paths.stream().anyMatch(path -> deniesPath(limited, new NamePattern.Name(path)));
        } catch (IllegalStateException | StackOverflowError tooComplex) {
            return true;
        }
    }

    private boolean denies(Check check, NamePattern.Name name) {
        boolean denied = false;
        boolean matchedByName = false;
        for (Rule rule : rules) {
            NamePattern names = rule.names();
            if (rule.check() == check && (names == null ? !matchedByName : names.matches(name))) {
                denied = rule.denies();
                matchedByName = names != null;
            }
        }
        return denied;
    }

    private boolean deniesPath(NamePattern.Name name, NamePattern.Name path) {
        for (Rule rule : rules) {
            NamePattern names = rule.names();
            Paths paths = rule.paths();
            if (rule.check() == Check.PATH
                    && (names == null || names.matches(name))
                    && (paths == null || paths.contains(path))) {
                return true;
            }
        }
        return false;
    }
}
