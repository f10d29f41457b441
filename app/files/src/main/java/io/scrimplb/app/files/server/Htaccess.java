package io.scrimplb.app.files.server;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The unconditional access rules of one or more {@code .htaccess} files. They are combined as in Apache 2.4: a later
 * rule replaces an earlier one, and rules for file names take precedence over rules for whole directories.
 *
 * @param broken whether a file could not be read, which denies everything
 */
record Htaccess(List<Rule> rules, boolean broken) {

    static final Htaccess NONE = new Htaccess(List.of(), false);
    static final Htaccess BROKEN = new Htaccess(List.of(), true);

    /** Maximum number of rules for a directory, including inherited rules. */
    static final int MAX_RULES = 200;

    /** Maximum number of characters that the patterns may examine for one name, which limits backtracking. */
    private static final int MAX_MATCH_STEPS = 1_000_000;

    /** Apache's independent access checks. A request must pass all of them. */
    enum Check {
        REQUIRE,
        ALLOW_DENY
    }

    /** @param names the file names that the rule applies to, or null for the whole directory */
    record Rule(@Nullable Pattern names, Check check, boolean denies) {}

    /** Returns the rules that are in effect in a subdirectory whose own file contains {@code inner}. */
    Htaccess with(Htaccess inner) {
        List<Rule> all = new ArrayList<>(rules);
        if (inner.denies("")) {
            // Unlike in Apache, a parent's exception for certain names does not open a directory that closes itself.
            all.removeIf(rule -> rule.names() != null && !rule.denies());
        }
        all.addAll(inner.rules);
        return broken || inner.broken || all.size() > MAX_RULES ? BROKEN : new Htaccess(all, false);
    }

    /** Returns whether access to a file is denied. The empty name stands for the directory itself. */
    boolean denies(String name) {
        try {
            CharSequence limited = new LimitedName(name);
            return broken || denies(Check.REQUIRE, limited) || denies(Check.ALLOW_DENY, limited);
        } catch (IllegalStateException | StackOverflowError tooComplex) {
            return true;
        }
    }

    private boolean denies(Check check, CharSequence name) {
        boolean denied = false;
        boolean matchedByName = false;
        for (Rule rule : rules) {
            Pattern names = rule.names();
            if (rule.check() == check
                    && (names == null ? !matchedByName : names.matcher(name).find())) {
                denied = rule.denies();
                matchedByName = names != null;
            }
        }
        return denied;
    }

    /** A file name that aborts matching after {@link #MAX_MATCH_STEPS}. */
    private static final class LimitedName implements CharSequence {
        private final String name;
        private int steps;

        LimitedName(String name) {
            this.name = name;
        }

        @Override
        public char charAt(int index) {
            if (++steps > MAX_MATCH_STEPS) {
                throw new IllegalStateException("the pattern is too complex");
            }
            return name.charAt(index);
        }

        @Override
        public int length() {
            return name.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return name.substring(start, end);
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
