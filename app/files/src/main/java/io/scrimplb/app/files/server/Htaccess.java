package io.scrimplb.app.files.server;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The unconditional access rules of one or more {@code .htaccess} files. They are combined as in Apache 2.4: a later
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
        ALLOW_DENY
    }

    /** @param names the file names that the rule applies to, or null for the whole directory */
    record Rule(@Nullable NamePattern names, Check check, boolean denies) {}

    /**
     * Returns the effective rules of a subdirectory.
     *
     * @param inner the rules in the subdirectory's own {@code .htaccess} file
     */
    Htaccess with(Htaccess inner) {
        List<Rule> all = new ArrayList<>(rules);
        if (inner.denies("")) {
            // The subdirectory denies all access, so drop inherited exceptions such as "allow *.css". This is
            // deliberately stricter than Apache.
            all.removeIf(rule -> rule.names() != null && !rule.denies());
        }
        all.addAll(inner.rules);
        return broken || inner.broken || exceedLimits(all) ? BROKEN : new Htaccess(all, false);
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
        }
        return size;
    }

    /** Returns whether access to a file is denied. The empty name stands for the directory itself. */
    boolean denies(String name) {
        try {
            NamePattern.Name limited = new NamePattern.Name(name);
            return broken || denies(Check.REQUIRE, limited) || denies(Check.ALLOW_DENY, limited);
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
}
