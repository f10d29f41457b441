package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.model.problem.QuotedText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Traefik router rule that matches every combination of the given domains and paths.
 *
 * @param paths {@code /} if the rule specifies no path
 */
record TraefikRule(Set<String> domains, Set<String> paths) {
    /** Maximum rule length. This and the following limits bound the parser's work and recursion depth. */
    private static final int MAX_CHARS = 4_096;

    private static final int MAX_DEPTH = 8;
    private static final int MAX_TERMS = 1_000;

    private static final Pattern TOKEN = Pattern.compile("`[^`]*`|\"[^\"]*\"|[()]|&&|\\|\\|");
    private static final Pattern MATCHER = Pattern.compile("(Host|PathPrefix)\\(([^()]*)\\)");
    private static final Pattern ARGUMENT = Pattern.compile("([`\"])([^`\"{}*\\\\]+)\\1");

    /** Matches a condition on a header or the query, also in the syntax of Traefik 1. */
    private static final Pattern SECRET =
            Pattern.compile("(?i)\\b((?:Header|Query)\\w*+)\\s*+(?:\\((?:`[^`]*+`|\"[^\"]*+\"|[^)])*+\\)?|:[^;]*+)");

    /** Which of a domain's requests a rule matches, in ascending order. */
    enum Coverage {
        NONE,
        SOME,
        ALL
    }

    /** A rule's coverage of the lower-case domains that it names, and of all others. */
    record Reach(Map<String, Coverage> named, Coverage others) {
        static final Reach DOUBTFUL = new Reach(Map.of(), Coverage.SOME);

        Coverage of(String domain) {
            return named.getOrDefault(domain, others);
        }

        /** Returns those of the given domains that have a certain coverage. */
        Stream<String> select(Coverage coverage, Set<String> domains) {
            return (others == coverage ? domains : named.keySet())
                    .stream().filter(domain -> domains.contains(domain) && of(domain) == coverage);
        }

        private static Reach combine(List<Reach> parts, Function<List<Coverage>, Coverage> choice) {
            Map<String, Coverage> named = new HashMap<>();
            for (Reach part : parts) {
                for (String domain : part.named.keySet()) {
                    named.put(
                            domain,
                            choice.apply(
                                    parts.stream().map(each -> each.of(domain)).toList()));
                }
            }
            return new Reach(
                    named, choice.apply(parts.stream().map(Reach::others).toList()));
        }
    }

    static final TraefikRule EVERYTHING = new TraefikRule(Set.of(), Set.of("/"));

    /** One combination of domain and path that a rule matches. An empty string matches any domain or path. */
    private record Term(String domain, String path) {}

    /**
     * Parses a rule. Returns empty if it uses matchers other than {@code Host} and {@code PathPrefix}, or cannot be
     * expressed as routes.
     */
    static Optional<TraefikRule> parse(String rule) {
        Parser parser = new Parser(rule.replaceAll("\\s", ""));
        Set<Term> terms = rule.length() > MAX_CHARS ? Set.of() : parser.any(0);
        Set<String> domains = terms.stream().map(Term::domain).collect(Collectors.toCollection(LinkedHashSet::new));
        Set<String> paths = terms.stream()
                .map(term -> term.path().isEmpty() ? "/" : term.path())
                .collect(Collectors.toCollection(TreeSet::new));
        boolean product = !terms.isEmpty() && terms.size() == domains.size() * paths.size();
        boolean anyDomain = domains.remove("");
        return product && parser.isDone() && (!anyDomain || domains.isEmpty())
                ? Optional.of(new TraefikRule(domains, paths))
                : Optional.empty();
    }

    /**
     * Returns whether a rule, which need not be supported, has no negation and only certain matchers.
     *
     * @param matchers a regular expression for their names
     */
    static boolean usesOnly(String rule, String matchers) {
        return rule.replaceAll("`[^`]*`|\"[^\"]*\"", "")
                .replaceAll("(?i)\\b(" + matchers + ")\\b", "")
                .matches("[\\s(),&|]*");
    }

    /** Returns a rule as a message may quote it. */
    static String withoutSecrets(String rule) {
        return SECRET.matcher(rule).replaceAll("$1(" + QuotedText.MASK + ")");
    }

    /** Evaluates a rule, which need not be supported, for all domains at once. In any doubt the result is SOME. */
    static Reach reach(String rule) {
        return rule.length() > MAX_CHARS || rule.contains("\\\"") ? Reach.DOUBTFUL : reach(rule, 0);
    }

    private static Reach reach(String rule, int depth) {
        List<Reach> alternatives = new ArrayList<>();
        for (String alternative : operands(rule, "||")) {
            List<Reach> parts = operands(alternative, "&&").stream()
                    .map(part -> reachOfOperand(part, depth))
                    .toList();
            alternatives.add(Reach.combine(parts, Collections::min));
        }
        return Reach.combine(alternatives, Collections::max);
    }

    private static Reach reachOfOperand(String operand, int depth) {
        if (depth < MAX_DEPTH && operand.startsWith("(") && operand.endsWith(")")) {
            return reach(operand.substring(1, operand.length() - 1), depth + 1);
        }
        return parse(operand)
                .filter(parsed -> parsed.paths.contains("/"))
                .map(parsed -> new Reach(
                        parsed.domains.stream().collect(Collectors.toMap(domain -> domain, domain -> Coverage.ALL)),
                        parsed.domains.isEmpty() ? Coverage.ALL : Coverage.NONE))
                .orElse(Reach.DOUBTFUL);
    }

    /** Splits a rule at an operator, except within quotes and parentheses. */
    private static List<String> operands(String rule, String operator) {
        List<String> operands = new ArrayList<>();
        Matcher token = TOKEN.matcher(rule);
        int start = 0;
        int depth = 0;
        while (token.find()) {
            if (token.group().equals("(")) {
                depth++;
            } else if (token.group().equals(")")) {
                depth--;
            } else if (depth == 0 && token.group().equals(operator)) {
                operands.add(rule.substring(start, token.start()).strip());
                start = token.end();
            }
        }
        operands.add(rule.substring(start).strip());
        return operands;
    }

    /** Returns whether this rule has every route of {@code other}. */
    boolean includes(TraefikRule other) {
        return sharesDomainWith(other) && domains.containsAll(other.domains) && paths.containsAll(other.paths);
    }

    boolean sharesRouteWith(TraefikRule other) {
        return sharesDomainWith(other) && !Collections.disjoint(paths, other.paths);
    }

    /** Returns whether Scrimp LB may choose this rule for a request that {@code other} matches too. */
    boolean takesRequestsFrom(TraefikRule other) {
        return other.domains.isEmpty() && !domains.isEmpty()
                ? hasPathBelow(other) || other.hasPathBelow(this)
                : sharesDomainWith(other) && hasPathBelow(other);
    }

    /** Returns the labels of filter conditions that select this rule's requests on the routes of {@code outer}. */
    List<Map<String, String>> conditionsWithin(TraefikRule outer) {
        Set<String> hosts = new TreeSet<>(domains);
        if (!outer.domains.isEmpty() && hosts.retainAll(outer.domains) && hosts.isEmpty()) {
            return List.of();
        }
        List<Map<String, String>> conditions = new ArrayList<>();
        for (String path : paths) {
            if (outer.covers(path)) {
                Map<String, String> condition = new HashMap<>(
                        path.endsWith("/") ? Map.of("when.paths", path) : Map.of("when.exact-paths", path + "*"));
                if (!hosts.isEmpty()) {
                    condition.put("when.domains", String.join(",", hosts));
                }
                conditions.add(condition);
            }
        }
        return conditions;
    }

    /** Returns whether a request can match both rules in Traefik. */
    boolean overlaps(TraefikRule other) {
        return (domains.isEmpty() || other.domains.isEmpty() || sharesDomainWith(other))
                && (hasPathBelow(other) || other.hasPathBelow(this));
    }

    /** Returns whether {@code other} matches all requests of at least one of this rule's routes. */
    boolean hasRouteWithin(TraefikRule other) {
        return (other.domains.isEmpty() || sharesDomainWith(other)) && hasPathBelow(other);
    }

    /** Returns the prefixes, such as {@code /admin}, for which {@code /admin2} is on a route of {@code outer}. */
    Set<String> partialSegmentsWithin(TraefikRule outer) {
        return paths.stream()
                .filter(path ->
                        overlaps(outer) && !path.endsWith("/") && !outer.paths.contains(path) && outer.covers(path))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private boolean covers(String path) {
        return paths.stream().anyMatch(prefix -> (path + "/").startsWith(prefix.endsWith("/") ? prefix : prefix + "/"));
    }

    private boolean hasPathBelow(TraefikRule other) {
        return paths.stream().anyMatch(path -> other.paths.stream().anyMatch(path::startsWith));
    }

    private boolean sharesDomainWith(TraefikRule other) {
        return domains.equals(other.domains) || !Collections.disjoint(domains, other.domains);
    }

    /**
     * A recursive descent parser. Each parsing method consumes an expression and returns the combinations of domain and
     * path that it matches.
     */
    private static final class Parser {
        private final String text;
        private int at;
        private boolean failed;

        Parser(String text) {
            this.text = text;
        }

        boolean isDone() {
            return !failed && at == text.length();
        }

        Set<Term> any(int depth) {
            Set<Term> terms = all(depth);
            while (skip("||")) {
                terms.addAll(all(depth));
            }
            return terms;
        }

        private Set<Term> all(int depth) {
            Set<Term> terms = one(depth);
            while (skip("&&")) {
                Set<Term> right = one(depth);
                failed |= terms.size() * right.size() > MAX_TERMS;
                Set<Term> both = new LinkedHashSet<>();
                for (Term left : failed ? Set.<Term>of() : terms) {
                    right.forEach(other ->
                            both.add(new Term(only(left.domain(), other.domain()), only(left.path(), other.path()))));
                }
                terms = both;
            }
            return terms;
        }

        private String only(String left, String right) {
            failed |= !left.isEmpty() && !right.isEmpty();
            return left + right;
        }

        private Set<Term> one(int depth) {
            if (depth < MAX_DEPTH && skip("(")) {
                Set<Term> inner = any(depth + 1);
                boolean closed = skip(")");
                failed |= !closed;
                return inner;
            }
            Set<Term> terms = new LinkedHashSet<>();
            Matcher matcher = MATCHER.matcher(text).region(at, text.length());
            if (!matcher.lookingAt()) {
                failed = true;
                return terms;
            }
            at = matcher.end();
            for (String written : matcher.group(2).split(",", -1)) {
                Matcher argument = ARGUMENT.matcher(written);
                if (!argument.matches()) {
                    failed = true;
                } else if (matcher.group(1).equals("Host")) {
                    terms.add(new Term(argument.group(2).toLowerCase(Locale.ROOT), ""));
                } else {
                    terms.add(new Term("", argument.group(2)));
                }
            }
            return terms;
        }

        private boolean skip(String token) {
            boolean found = !failed && text.startsWith(token, at);
            at += found ? token.length() : 0;
            return found;
        }
    }
}
