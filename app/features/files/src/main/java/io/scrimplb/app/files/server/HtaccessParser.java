package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.server.Htaccess.Check;
import io.scrimplb.app.files.server.Htaccess.Paths;
import io.scrimplb.app.files.server.Htaccess.Rule;
import io.scrimplb.app.files.server.HtaccessConditions.Applies;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.Lookalikes;
import io.scrimplb.io.Utf8Text;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Parses the access rules in an {@code .htaccess} file. A rule that cannot be evaluated, such as a password or a list
 * of addresses, grants nothing and closes everything that it covers. A filter for attack patterns is only reported.
 */
final class HtaccessParser {

    static final String FILE_NAME = ".htaccess";

    /** Maximum size of an {@code .htaccess} file. Security plugins write block lists of a few thousand lines. */
    static final int MAX_BYTES = 512 * 1024;

    /**
     * Heap limit for the shared cache of parsed files. A full cache is emptied, so that no site can occupy it forever.
     */
    static final int MAX_CACHED_BYTES = 2 * 1024 * 1024;

    private static final Cache PARSED = new Cache();
    private static final MissingFiles MISSING = new MissingFiles();

    static final int MAX_NESTING = 16;
    private static final int MAX_WORDS = 64;
    private static final int MAX_REPORTED_LINES = 10;

    private static final String BYTE_ORDER_MARK = RequestPath.bytesOf("\uFEFF");
    private static final Pattern WORD = Pattern.compile("\"([^\"]*+)\"|'([^']*+)'|(\\S++)");
    /** The part of a line before its comment. */
    private static final Pattern STATEMENT = Pattern.compile("(?s)(?!#)(?:\"[^\"]*+\"|(?!\\s#).)*+");

    private static final Pattern DIRECTIVE_NAME = Pattern.compile("[!-~]++(?:\\s|$)");

    /** Matches the beginning of the directives whose arguments decide about access, apart from rewrites. */
    private static final Pattern ACCESS_DIRECTIVE = Pattern.compile(
            "<|require|allow|deny|order|satisfy|authmerging|php_\\w+\\s+engine|(set|remove)handler|redirect(match)?\\W+(4|gone)");

    private static final Pattern SCRIPTS_OFF = Pattern.compile(
            "php_(flag|value) engine (off|0)|removehandler .*\\bphp\\b.*|sethandler (none|default-handler)");
    private static final Pattern STOPPING_FLAG = Pattern.compile("[\\[,](l|last|end|s=\\d+)[,\\]]");
    private static final Pattern REFUSING_FLAG = Pattern.compile("[\\[,](f|forbidden|g|gone|(r|redirect)=4..)[,\\]]");

    /** @param unsupportedLines the line numbers of the first few unsupported access rules */
    record Result(Htaccess access, List<Integer> unsupportedLines) {
        Optional<Problem> problem(Path directory) {
            if (unsupportedLines.isEmpty()) {
                return Optional.empty();
            }
            String numbers = unsupportedLines.stream().map(String::valueOf).collect(Collectors.joining(", "));
            return Optional.of(FilesProblem.HTACCESS_RULES_UNSUPPORTED.of(
                    arg("directory", PathText.printable(directory)),
                    arg("lines", (unsupportedLines.size() == 1 ? "line " : "lines ") + numbers)));
        }
    }

    /** Recently parsed files. The key has the file's text, so an entry is never outdated. Thread-safe. */
    private static final class Cache {
        final Map<String, Result> results = new ConcurrentHashMap<>();
        private int bytes;

        synchronized void add(String text, Result result) {
            int size = text.length() + result.access().heapBytes();
            if (bytes + size > MAX_CACHED_BYTES) {
                results.clear();
                bytes = 0;
            }
            if (results.put(text, result) == null) {
                bytes += size;
            }
        }
    }

    /** The directives that apply to a whole directory, or to the names that one {@code <Files>} section matches. */
    private static final class Section {
        final @Nullable NamePattern names;
        boolean allowsAll;
        boolean deniesSome;
        boolean deniesByDefault;
        boolean satisfyAny;

        /** Whether {@code AuthMerging And} keeps an inherited denial in force. */
        boolean keepsDenial;

        /** Whether a {@code <Limit>} section for other methods restricts GET. */
        boolean restrictsReading;

        /** Whether there is a denial with an unknown condition, which no other rule lifts. */
        boolean closed;

        Section(@Nullable NamePattern names) {
            this.names = names;
        }

        /** Returns whether {@code Order}, {@code Allow} and {@code Deny} admit everybody, or empty if they say nothing. */
        Optional<Boolean> admits() {
            if (deniesByDefault) {
                return Optional.of(allowsAll && !deniesSome);
            }
            return allowsAll || deniesSome ? Optional.of(allowsAll) : Optional.empty();
        }
    }

    private final Iterator<String> lines;
    private final String method;
    private final boolean includeLegacy;
    private final List<Rule> rules = new ArrayList<>();
    private final List<Integer> unsupportedLines = new ArrayList<>();
    private int lineNumber;
    private int nesting;
    private boolean skippedLegacy;

    /** Whether a {@code RewriteCond} is waiting for its rule. */
    private boolean hasRewriteCondition;

    /** Whether any of the waiting conditions does more than look for an attack pattern. */
    private boolean hasAccessCondition;

    /** Whether an earlier {@code RewriteRule} may exempt requests from later ones. */
    private boolean hasRewriteException;

    private HtaccessParser(String text, String method, boolean includeLegacy) {
        this.method = method;
        this.lines = text.lines().iterator();
        this.includeLegacy = includeLegacy;
    }

    /**
     * Reads the {@code .htaccess} file in {@code directory}, if there is one. The file may be a symlink, as it is in
     * some Debian packages of web applications. A symlink could point to a secret file, so error and log messages must
     * never quote the contents.
     *
     * @throws IOException if the file is unreadable or exceeds a limit
     */
    static Result read(Path directory, String requestMethod) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        if (MISSING.isMissing(directory, file)) {
            return new Result(Htaccess.NONE, List.of());
        }
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        if (!attributes.isRegularFile() || attributes.size() > MAX_BYTES) {
            throw new IOException("not a regular file of at most " + MAX_BYTES / 1024 + " KiB");
        }
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            text = new String(in.readNBytes((int) attributes.size()), StandardCharsets.ISO_8859_1);
        }
        // All methods that the file does not name share one entry.
        String named = requestMethod.equalsIgnoreCase("HEAD") ? "GET" : requestMethod.toUpperCase(Locale.ROOT);
        String method = text.contains(named) ? named : "";
        String key = method + "\n" + text;
        Result result = PARSED.results.get(key);
        if (result == null) {
            result = parse(text.replace(BYTE_ORDER_MARK, ""), method);
            PARSED.add(key, result);
        }
        return result;
    }

    private static Result parse(String text, String method) throws IOException {
        HtaccessParser parser = new HtaccessParser(text, method, false);
        parser.readSection(null, false);
        if (parser.skippedLegacy && parser.rules.isEmpty() && parser.unsupportedLines.isEmpty()) {
            // The first pass skipped the sections meant for Apache 2.2, and found no other rules. Parse again with
            // those sections included, because they show what the author intended.
            parser = new HtaccessParser(text, method, true);
            parser.readSection(null, false);
        }
        return new Result(new Htaccess(List.copyOf(parser.rules), false), List.copyOf(parser.unsupportedLines));
    }

    private void readSection(@Nullable NamePattern names, boolean conditional) throws IOException {
        Section section = new Section(names);
        Optional<Boolean> required = readBlock(section, conditional).stream().reduce(Boolean::logicalOr);
        Optional<Boolean> admitted = section.admits();
        if (section.satisfyAny && (required.orElse(false) || admitted.orElse(false))) {
            required = Optional.of(true);
            admitted = required;
        }
        if (section.closed) {
            addRule(new Rule(names, null, Check.PATH, true));
        }
        boolean denied = section.restrictsReading || !required.orElse(true);
        if (denied || (required.isPresent() && !section.keepsDenial)) {
            addRule(new Rule(names, null, Check.REQUIRE, denied));
        }
        if (admitted.isPresent()) {
            addRule(new Rule(names, null, Check.ALLOW_DENY, !admitted.get()));
        }
    }

    private void addRule(Rule rule) throws IOException {
        rules.add(rule);
        if (Htaccess.exceedLimits(rules)) {
            throw new IOException("more than " + Htaccess.MAX_RULES + " access rules, or too many long patterns");
        }
    }

    /**
     * Reads up to the closing tag of the current block, and returns whether each of its {@code Require}
     * directives admits everybody.
     *
     * @param conditional whether the block applies under a condition that we cannot evaluate
     */
    private List<Boolean> readBlock(Section section, boolean conditional) throws IOException {
        if (++nesting > MAX_NESTING) {
            throw new IOException("sections are nested more than " + MAX_NESTING + " deep");
        }
        List<Boolean> required = new ArrayList<>();
        while (lines.hasNext()) {
            String line = nextLine();
            checkCharacters(line);
            if (line.startsWith("</")) {
                if (nesting > 1) {
                    break;
                }
            } else if (line.startsWith("<")) {
                int end = line.lastIndexOf('>');
                required.addAll(readContainer(words(end < 0 ? line : line.substring(0, end)), section, conditional));
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                readDirective(words(line), section, conditional, required);
            }
        }
        nesting--;
        return required;
    }

    /**
     * Refuses a line that we would misread, although its author may have meant it to deny access. Apache answers 500 if
     * it does not know the name of a directive. Comments and texts for visitors may contain any bytes.
     */
    private void checkCharacters(String line) throws IOException {
        Matcher beforeComment = STATEMENT.matcher(line);
        if (!beforeComment.lookingAt() || beforeComment.end() == 0) {
            return;
        }
        if (beforeComment.group().indexOf(0) >= 0) {
            throw new IOException("it " + Utf8Text.IS_UTF_16);
        }
        byte[] bytes = beforeComment.group().getBytes(StandardCharsets.ISO_8859_1);
        String statement = new String(bytes, StandardCharsets.UTF_8).toLowerCase(Locale.ROOT);
        Optional<String> odd = Lookalikes.firstIn(statement)
                .or(() -> statement.contains("\uFFFD") ? Optional.of("a byte that is not UTF-8") : Optional.empty());
        boolean decidesAccess = ACCESS_DIRECTIVE.matcher(statement).lookingAt()
                || (statement.startsWith("rewriterule")
                        && REFUSING_FLAG.matcher(statement).find());
        if (!DIRECTIVE_NAME.matcher(statement).lookingAt() || (decidesAccess && odd.isPresent())) {
            throw new IOException("line " + lineNumber + " contains " + odd.orElse("no valid directive"));
        }
    }

    private List<Boolean> readContainer(List<String> words, Section section, boolean conditional) throws IOException {
        String tag = words.get(0).toLowerCase(Locale.ROOT);
        String argument = String.join("", words.subList(1, words.size()));
        switch (tag) {
            case "<ifmodule", "<ifversion" -> {
                Applies applies = tag.equals("<ifmodule")
                        ? HtaccessConditions.ifModule(argument)
                        : HtaccessConditions.ifVersion(argument);
                boolean legacy = applies == Applies.IN_OLDER_APACHE;
                if (legacy ? includeLegacy : applies != Applies.NO) {
                    return readBlock(section, conditional || applies == Applies.UNKNOWN);
                }
                skippedLegacy |= legacy;
                skipBlock();
            }
            case "<requireall", "<requireany" -> {
                return readBlock(section, conditional).stream()
                        .reduce(tag.equals("<requireall") ? Boolean::logicalAnd : Boolean::logicalOr)
                        .stream()
                        .toList();
            }
            case "<files", "<filesmatch" -> {
                String text = words.get(words.size() - 1);
                NamePattern names = tag.equals("<filesmatch") || words.size() > 2
                        ? NamePattern.ofRegex(text)
                        : NamePattern.ofWildcard(text);
                if (names == null) {
                    readBlock(section, true);
                } else {
                    readSection(names, conditional);
                }
            }
            case "<limit", "<limitexcept" -> {
                boolean listsCovered = tag.equals("<limit");
                if (words.contains(method) == listsCovered) {
                    return readBlock(section, conditional);
                }
                if (listsCovered && words.contains("GET")) {
                    // What may not be read must not be reachable with another method either.
                    Section limited = new Section(section.names);
                    readBlock(conditional ? section : limited, true);
                    section.restrictsReading |= limited.closed;
                } else {
                    skipBlock();
                }
            }
            default -> readBlock(section, true);
        }
        return List.of();
    }

    private void skipBlock() throws IOException {
        int ruleCount = rules.size();
        int lineCount = unsupportedLines.size();
        readBlock(new Section(null), true);
        rules.subList(ruleCount, rules.size()).clear();
        unsupportedLines.subList(lineCount, unsupportedLines.size()).clear();
    }

    private void readDirective(List<String> words, Section section, boolean conditional, List<Boolean> required)
            throws IOException {
        String name = words.get(0).toLowerCase(Locale.ROOT);
        String arguments = String.join(" ", words.subList(1, words.size())).toLowerCase(Locale.ROOT);
        switch (name) {
            case "require", "allow", "deny", "order", "satisfy" -> {
                if (!conditional) {
                    readAuthorization(name, arguments, section, required);
                } else if ((name + " " + arguments).matches("require (?!all granted$).*|deny .*|order (?!deny).*")) {
                    close(section);
                }
            }
            case "sslrequire", "sslrequiressl" -> close(section);
            case "authmerging" -> section.keepsDenial |= arguments.equals("and");
            case "rewritecond" -> {
                hasRewriteCondition = true;
                hasAccessCondition |= conditional || !HtaccessConditions.detectsAttack(words);
            }
            case "rewriterule" -> readRewrite(words, section, conditional);
            case "redirect", "redirectmatch" -> {
                if (arguments.matches("(4..|gone)( .*)?")) {
                    String path = words.size() > 2 ? words.get(2) : "/";
                    String prefix = "^" + RequestPath.bare(path).replaceAll("\\W", "\\\\$0") + "(/|$)";
                    refuse(section, name.equals("redirect") ? prefix : path, false, conditional);
                }
            }
            default -> {
                if (SCRIPTS_OFF.matcher(name + " " + arguments).matches()) {
                    refuse(section, "\\.php$", false, conditional);
                }
            }
        }
    }

    private void readAuthorization(String name, String arguments, Section section, List<Boolean> required) {
        switch (name) {
            case "require" -> {
                required.add(arguments.equals("all granted"));
                reportIf(!arguments.startsWith("all "));
            }
            case "allow" -> {
                section.allowsAll |= arguments.equals("from all");
                reportIf(!arguments.equals("from all"));
            }
            case "deny" -> {
                section.deniesSome = true;
                reportIf(!arguments.equals("from all"));
            }
            case "order" -> section.deniesByDefault = !arguments.startsWith("deny");
            default -> section.satisfyAny = arguments.equals("any");
        }
    }

    private void readRewrite(List<String> words, Section section, boolean conditional) throws IOException {
        String flags = words.size() > 3 ? words.get(3).toLowerCase(Locale.ROOT) : "";
        boolean refuses = REFUSING_FLAG.matcher(flags).find();
        if (refuses && hasRewriteCondition && !hasAccessCondition) {
            reportIf(true);
        } else if (refuses) {
            boolean ignoresCase = flags.contains("nc") || flags.contains("nocase");
            String pattern = ignoresCase ? words.get(1).replaceFirst("^!?", "$0(?i)") : words.get(1);
            refuse(section, pattern, true, conditional || hasRewriteCondition || hasRewriteException);
        } else {
            hasRewriteException |= STOPPING_FLAG.matcher(flags).find();
        }
        hasRewriteCondition = false;
        hasAccessCondition = false;
    }

    /** Closes the paths that a regular expression matches, or the whole section if the expression is not supported. */
    private void refuse(Section section, String regex, boolean relative, boolean conditional) throws IOException {
        boolean negated = relative && regex.startsWith("!");
        NamePattern pattern = NamePattern.ofRegex(regex.substring(negated ? 1 : 0));
        addRule(new Rule(
                section.names, pattern == null ? null : new Paths(pattern, negated, relative, ""), Check.PATH, true));
        reportIf(conditional || pattern == null);
    }

    private void close(Section section) {
        section.closed = true;
        reportIf(true);
    }

    private void reportIf(boolean unsupported) {
        if (unsupported && unsupportedLines.size() < MAX_REPORTED_LINES) {
            unsupportedLines.add(lineNumber);
        }
    }

    /** Returns the next line, joined with its continuation lines. */
    private String nextLine() {
        StringBuilder joined = new StringBuilder();
        boolean continues = true;
        while (continues && lines.hasNext()) {
            String line = lines.next();
            lineNumber++;
            continues = line.endsWith("\\");
            joined.append(line, 0, line.length() - (continues ? 1 : 0));
        }
        return joined.toString().strip();
    }

    /** Splits a line into words, up to a trailing comment, and removes their quotes. */
    private static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        Matcher word = WORD.matcher(line);
        while (words.size() < MAX_WORDS && word.find() && line.charAt(word.start()) != '#') {
            words.add(word.group(3) != null ? word.group() : line.substring(word.start() + 1, word.end() - 1));
        }
        return words;
    }
}
