package io.scrimplb.app.files.server;

import io.scrimplb.app.files.server.Htaccess.Check;
import io.scrimplb.app.files.server.Htaccess.Rule;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the access rules in an {@code .htaccess} file. Only rules that allow or deny everyone are supported. A rule
 * that depends on the client or the request neither grants nor denies access, and is reported as ignored.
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

    static final int MAX_NESTING = 16;
    private static final int MAX_WORDS = 64;
    private static final int MAX_IGNORED_LINES = 10;

    private static final String BYTE_ORDER_MARK = RequestPath.bytesOf("\uFEFF");
    private static final Pattern WORD = Pattern.compile("\"([^\"]*+)\"|'([^']*+)'|(\\S++)");
    private static final Pattern REFUSING_FLAG = Pattern.compile("[\\[,](f|forbidden|r=40[134])[,\\]]");

    /** Recognizes the usual ways to write a regular expression that matches every path. */
    private static final Pattern EVERY_PATH = Pattern.compile("\\^?(/\\?)?(\\.|\\(?\\.[*+]\\)?\\$?)?");

    /** @param ignoredLines the line numbers of the first few unsupported access rules */
    record Result(Htaccess access, List<Integer> ignoredLines) {}

    /** Recently parsed files. The key is the file's text, so an entry is never outdated. Thread-safe. */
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

    /** The clients that an access rule allows. The constants are ordered from most to least restrictive. */
    private enum Audience {
        NOBODY,
        SOME,
        EVERYBODY
    }

    /** The directives that apply to a whole directory, or to the names that one {@code <Files>} section matches. */
    private static final class Section {
        Audience allowed = Audience.NOBODY;
        Audience denied = Audience.NOBODY;
        boolean deniesByDefault;
        boolean satisfyAny;

        void denyAll() {
            deniesByDefault = true;
            denied = Audience.EVERYBODY;
        }

        /** Evaluates {@code Order}, {@code Allow} and {@code Deny}. */
        Audience audience() {
            if (deniesByDefault) {
                return denied == Audience.EVERYBODY ? Audience.NOBODY : allowed;
            }
            return denied == Audience.EVERYBODY || allowed == Audience.EVERYBODY ? allowed : Audience.SOME;
        }
    }

    private final Iterator<String> lines;
    private final boolean includeLegacy;
    private final List<Rule> rules = new ArrayList<>();
    private final List<Integer> ignoredLines = new ArrayList<>();
    private int lineNumber;
    private int nesting;
    private boolean skippedLegacy;
    private boolean sawRewrite;

    private HtaccessParser(String text, boolean includeLegacy) {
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
    static Result read(Path directory) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        if (Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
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
        Result result = PARSED.results.get(text);
        if (result == null) {
            result = parse(text.replace(BYTE_ORDER_MARK, ""));
            PARSED.add(text, result);
        }
        return result;
    }

    private static Result parse(String text) throws IOException {
        HtaccessParser parser = new HtaccessParser(text, false);
        parser.readSection(null);
        if (parser.skippedLegacy && parser.rules.isEmpty() && parser.ignoredLines.isEmpty()) {
            // The first pass skipped the sections meant for Apache 2.2, and found no other rules. Parse again with
            // those sections included, because they show what the author intended.
            parser = new HtaccessParser(text, true);
            parser.readSection(null);
        }
        return new Result(new Htaccess(List.copyOf(parser.rules), false), List.copyOf(parser.ignoredLines));
    }

    private void readSection(@Nullable NamePattern names) throws IOException {
        Section section = new Section();
        Audience required = combine(readBlock(section, false), false);
        Audience allowed = section.audience();
        if (section.satisfyAny) {
            allowed = required == null ? allowed : wider(required, allowed);
            required = allowed;
        }
        addRule(names, Check.REQUIRE, required);
        addRule(names, Check.ALLOW_DENY, allowed);
    }

    private void addRule(@Nullable NamePattern names, Check check, @Nullable Audience audience) throws IOException {
        if (audience != null && audience != Audience.SOME) {
            rules.add(new Rule(names, check, audience == Audience.NOBODY));
        }
        if (Htaccess.exceedLimits(rules)) {
            throw new IOException("more than " + Htaccess.MAX_RULES + " access rules, or too many long patterns");
        }
    }

    /**
     * Reads up to the closing tag of the current block, and returns which clients each of its {@code Require}
     * directives allows.
     *
     * @param conditional whether the block applies only to some requests
     */
    private List<Audience> readBlock(Section section, boolean conditional) throws IOException {
        if (++nesting > MAX_NESTING) {
            throw new IOException("sections are nested more than " + MAX_NESTING + " deep");
        }
        List<Audience> required = new ArrayList<>();
        while (lines.hasNext()) {
            String line = nextLine();
            if (line.startsWith("</")) {
                if (nesting > 1) {
                    break;
                }
            } else if (line.startsWith("<")) {
                int end = line.lastIndexOf('>');
                required.addAll(readContainer(words(end < 0 ? line : line.substring(0, end)), section, conditional));
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                readDirective(words(line.toLowerCase(Locale.ROOT)), section, conditional, required);
            }
        }
        nesting--;
        return required;
    }

    private List<Audience> readContainer(List<String> words, Section section, boolean conditional) throws IOException {
        String tag = words.get(0).toLowerCase(Locale.ROOT);
        String argument = String.join("", words.subList(1, words.size()));
        switch (tag) {
            case "<ifmodule", "<ifversion" -> {
                // Evaluate the condition as Apache 2.4 would with all modules loaded.
                boolean legacy = argument.matches("!(mod_)?(authz_|access|version).*|(<|!>).*|=*2\\.[0-2].*");
                if (legacy ? includeLegacy : !argument.startsWith("!")) {
                    return readBlock(section, conditional);
                }
                skippedLegacy |= legacy;
                int ignoredBefore = ignoredLines.size();
                readBlock(new Section(), true);
                ignoredLines.subList(ignoredBefore, ignoredLines.size()).clear();
            }
            case "<requireall", "<requireany" -> {
                Audience audience = combine(readBlock(section, conditional), tag.equals("<requireall"));
                return audience == null ? List.of() : List.of(audience);
            }
            case "<files", "<filesmatch" -> {
                String text = words.get(words.size() - 1);
                NamePattern names = tag.equals("<filesmatch") || words.size() > 2
                        ? NamePattern.ofRegex(text)
                        : NamePattern.ofWildcard(text);
                if (conditional || names == null) {
                    readBlock(new Section(), true);
                } else {
                    readSection(names);
                }
            }
            case "<limit" -> {
                // Per-method rules are not supported. A block that lists GET controls who can read the files, so apply
                // it to all methods. Any other block is ignored.
                boolean coversGet = words.contains("GET");
                ignoreIf(coversGet);
                return readBlock(section, conditional || !coversGet);
            }
            default -> readBlock(section, true);
        }
        return List.of();
    }

    private void readDirective(List<String> words, Section section, boolean conditional, List<Audience> required) {
        String arguments = String.join(" ", words.subList(1, words.size()));
        Audience named = !conditional && words.contains("all") ? Audience.EVERYBODY : Audience.SOME;
        switch (words.get(0)) {
            case "require" -> {
                boolean granted = arguments.equals("all granted");
                boolean denied = arguments.equals("all denied");
                ignoreIf(!granted && (conditional || !denied));
                if (!conditional) {
                    required.add(denied ? Audience.NOBODY : granted ? Audience.EVERYBODY : Audience.SOME);
                }
            }
            case "allow" -> {
                if (!conditional) {
                    section.allowed = wider(section.allowed, named);
                }
                ignoreIf(!words.contains("all"));
            }
            case "deny" -> {
                section.denied = wider(section.denied, named);
                ignoreIf(named == Audience.SOME);
            }
            case "order" ->
                section.deniesByDefault = conditional ? section.deniesByDefault : !arguments.startsWith("deny");
            case "satisfy" -> section.satisfyAny = !conditional && arguments.equals("any");
            case "rewritecond" -> sawRewrite = true;
            case "rewriterule" -> {
                boolean refuses =
                        words.size() > 3 && REFUSING_FLAG.matcher(words.get(3)).find();
                if (refuses
                        && !conditional
                        && !sawRewrite
                        && EVERY_PATH.matcher(words.get(1)).matches()) {
                    section.denyAll();
                } else {
                    ignoreIf(refuses);
                }
                sawRewrite = true;
            }
            case "redirect", "redirectmatch" -> {
                if (!conditional && arguments.matches("40[134] (\\^?/)?" + EVERY_PATH.pattern())) {
                    section.denyAll();
                } else {
                    // Warn that this rule is ignored, unless it blocks hidden names such as .git, which are never
                    // served anyway.
                    ignoreIf(arguments.matches("40[134] (?!/\\\\\\.).*"));
                }
            }
            case "php_flag", "php_value" -> ignoreIf(arguments.matches("engine (off|0)"));
            case "removehandler" -> ignoreIf(arguments.contains("php"));
            case "sethandler" -> ignoreIf(arguments.matches("none|default-handler"));
            case "sslrequire", "sslrequiressl" -> ignoreIf(true);
            default -> {}
        }
    }

    private void ignoreIf(boolean ignored) {
        if (ignored && ignoredLines.size() < MAX_IGNORED_LINES) {
            ignoredLines.add(lineNumber);
        }
    }

    private static Audience wider(Audience first, Audience second) {
        return first.compareTo(second) > 0 ? first : second;
    }

    /**
     * Combines several {@code Require} directives and returns which clients they allow. Returns null if the list is
     * empty.
     *
     * @param all true if a client must satisfy every directive, false if one is enough
     */
    private static @Nullable Audience combine(List<Audience> required, boolean all) {
        if (required.isEmpty()) {
            return null;
        }
        return all ? Collections.min(required) : Collections.max(required);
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
