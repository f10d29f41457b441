package io.scrimplb.app.files.server;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Classifies the conditions in an {@code .htaccess} file, as a recent Apache 2.4 with all modules would see them. */
final class HtaccessConditions {
    private static final int[] APACHE_VERSION = {2, 4, 65};

    private static final Pattern VERSION_TEST = Pattern.compile("(!?)([<>=]?=?)(\\d{1,4}(?:\\.\\d{1,4}){0,2})");
    private static final Pattern TRACE_METHODS =
            Pattern.compile("(?i)[=^]?\\(?TRAC(E|K|\\[EK])(\\|\\^?TRAC[EK])?\\)?\\$?");

    /** A search for the brackets of a template language, which names no part of a site. */
    private static final Pattern TEMPLATE_BRACKETS = Pattern.compile("\\([{}%]{2}(\\|[{}%]{2}){0,8}\\)");

    /** A negation, a comparison, or a pattern such as {@code ^$}. These can demand a key in the query. */
    private static final Pattern NOT_A_SEARCH = Pattern.compile("^[!<>=-]|\\(\\?<?!|^[$^.*()]*$");

    /** Whether a section applies. */
    enum Applies {
        YES,
        NO,
        IN_OLDER_APACHE,
        UNKNOWN
    }

    private HtaccessConditions() {}

    static Applies ifModule(String argument) {
        if (argument.matches("!(mod_)?(authz_|access|version).*")) {
            return Applies.IN_OLDER_APACHE;
        }
        return argument.startsWith("!") ? Applies.NO : Applies.YES;
    }

    /** @param argument the operator and the version, without spaces */
    static Applies ifVersion(String argument) {
        Matcher test = VERSION_TEST.matcher(argument);
        if (!test.matches()) {
            return Applies.UNKNOWN;
        }
        int[] version = Arrays.stream(test.group(3).split("\\."))
                .mapToInt(Integer::parseInt)
                .toArray();
        int order = Arrays.compare(APACHE_VERSION, version);
        boolean holds = switch (test.group(2)) {
            case "<" -> order < 0;
            case "<=" -> order <= 0;
            case ">" -> order > 0;
            case ">=" -> order >= 0;
            default -> order == 0;
        };
        boolean negated = !test.group(1).isEmpty();
        if (holds != negated) {
            return Applies.YES;
        }
        return order > 0 ? Applies.IN_OLDER_APACHE : Applies.NO;
    }

    /** Returns whether the words of a {@code RewriteCond} look for an attack pattern, rather than restrict access. */
    static boolean detectsAttack(List<String> words) {
        if (words.size() < 3) {
            return false;
        }
        String pattern = words.get(2);
        return switch (words.get(1)) {
            case "%{QUERY_STRING}" -> !NOT_A_SEARCH.matcher(pattern).find();
            case "%{REQUEST_METHOD}" -> TRACE_METHODS.matcher(pattern).matches();
            case "%{REQUEST_URI}" -> TEMPLATE_BRACKETS.matcher(pattern).matches();
            default -> false;
        };
    }
}
