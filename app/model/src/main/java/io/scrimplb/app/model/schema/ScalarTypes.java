package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.PathPrefix;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Types for strings, numbers, durations, sizes, files and URLs. */
public final class ScalarTypes {
    /** The maximum length of any string, which keeps announcements in the cluster small. */
    public static final int MAX_TEXT_CHARACTERS = 4096;
    /** Names are kept short because they appear in announcements and metric labels. */
    static final int MAX_NAME_CHARACTERS = 64;

    static final String EMPTY = "is empty; remove the key or give it a value";

    private static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9._-]{1," + MAX_NAME_CHARACTERS + "}");

    /** The repeated group is possessive, because a greedy one would overflow the stack on a long value. */
    private static final Pattern DURATION_PATTERN = Pattern.compile("(?:[0-9]{1,9}(?:ms|s|m|h|d))++");

    private static final Pattern DURATION_PART = Pattern.compile("([0-9]+)(ms|s|m|h|d)");
    private static final Pattern SIZE_PATTERN = Pattern.compile("([0-9]{1,12}) ?([kmgKMG]?)(?:i?[bB])?");
    private static final Pattern PERCENT_PATTERN = Pattern.compile("([0-9]{1,3}) ?%?");
    private static final Pattern INTEGER_PATTERN = Pattern.compile("-?[0-9]{1,18}");

    private static final Pattern URL_QUERY = Pattern.compile("\\?.*", Pattern.DOTALL);
    /** Matches a URL up to its last at sign, which covers any user name and password. Also works on malformed URLs. */
    private static final Pattern URL_USER = Pattern.compile("^([A-Za-z]+:/*)?.*@", Pattern.DOTALL);

    private static final Pattern HOST_AND_PATH = Pattern.compile("(?:/?https?://[^/]+|[\\w*-]+\\.[\\w.:-]+)(/.*)");
    private static final Pattern PATH_LIST = Pattern.compile("(?<=[\\w/])[ ,]++(?=/\\w)");
    private static final Pattern PATH_AND_PUNCTUATION = Pattern.compile("(/.*?)(?<![,\"'])[,\"'][,\"' ]*+");

    public static final ScalarType<String> TEXT = new ScalarType<>("text", text -> {
        if (text.isBlank()) {
            throw new BadValueException(EMPTY);
        }
        if (text.length() > MAX_TEXT_CHARACTERS) {
            throw new BadValueException("is longer than " + MAX_TEXT_CHARACTERS + " characters");
        }
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new BadValueException("contains control characters; remove them");
        }
        return text;
    });

    public static final ScalarType<String> NAME = new ScalarType<>("name", text -> {
        if (!NAME_PATTERN.matcher(text).matches()) {
            throw new BadValueException(QuotedText.quote(text) + " is not a valid name: use 1 to " + MAX_NAME_CHARACTERS
                    + " letters, digits, dots, dashes and underscores");
        }
        return text;
    });

    public static final ScalarType<String> VERSION = new ScalarType<>("text of at most 64 characters", text -> {
        if (TEXT.parse(text).length() > MAX_NAME_CHARACTERS) {
            throw new BadValueException("is longer than " + MAX_NAME_CHARACTERS + " characters");
        }
        return text;
    });

    public static final ScalarType<Boolean> BOOLEAN = new ScalarType<>("true or false", text -> {
        if (text.equalsIgnoreCase("true")) {
            return true;
        }
        if (text.equalsIgnoreCase("false")) {
            return false;
        }
        throw new BadValueException("must be true or false, not " + QuotedText.quote(text));
    });

    public static final ScalarType<Double> CORES = new ScalarType<>("number of cores", text -> {
        try {
            double cores = Double.parseDouble(text);
            if (cores > 0 && cores <= 1024) {
                return cores;
            }
        } catch (NumberFormatException notANumber) {
            // Fall through to the exception below.
        }
        throw new BadValueException("must be a number of cores above 0, such as 0.5, not " + QuotedText.quote(text));
    });

    public static final ScalarType<Path> FILE = new ScalarType<>("file", text -> {
        try {
            return Path.of(TEXT.parse(text));
        } catch (InvalidPathException bad) {
            throw invalidFileName(text);
        }
    });

    public static final ScalarType<URI> URL = new ScalarType<>("URL", text -> {
        try {
            URI uri = new URI(text);
            String scheme = uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT);
            if ((scheme.equals("http") || scheme.equals("https")) && uri.getHost() != null) {
                if (uri.getRawUserInfo() != null) {
                    throw new BadValueException("must not contain a user name or password, because URLs appear in logs;"
                            + " write https://host/path");
                }
                return uri;
            }
        } catch (URISyntaxException bad) {
            // Fall through to the exception below.
        }
        throw new BadValueException(
                "must be a URL such as https://host/path, not " + QuotedText.quote(withoutSecrets(text)));
    });

    /** A URL path or path prefix. */
    public static final ScalarType<String> URL_PATH = new ScalarType<>("path", text -> {
        if (!text.startsWith("/")) {
            throw new BadValueException("must start with /, not " + QuotedText.quote(text));
        }
        if (text.length() > MAX_TEXT_CHARACTERS
                || text.chars().anyMatch(c -> c <= ' ' || c == 0x7f || c == '?' || c == '#')) {
            throw new BadValueException(QuotedText.quote(text) + " is not a valid path: remove spaces, ? and #");
        }
        return text;
    });

    /** A prefix that is matched against request paths. */
    public static final ScalarType<String> PATH_PREFIX = new ScalarType<>("path", text -> {
        refuseMistypedPath(text);
        boolean pattern = text.length() <= MAX_TEXT_CHARACTERS && PathPrefix.isPattern(text);
        String fault = PathPrefix.fault(pattern ? text : URL_PATH.parse(text));
        if (fault == null && text.chars().anyMatch(c -> c > '~')) {
            fault = "is not ASCII, so it would never match a request; use only the part of the path before"
                    + " the first non-ASCII segment";
        }
        if (fault != null) {
            throw new BadValueException(QuotedText.quote(text) + " " + UntrustedText.printable(fault));
        }
        return text;
    });

    /** Refuses a path that no request would have, so that the path that was meant would stay unprotected. */
    private static void refuseMistypedPath(String text) throws BadValueException {
        if (text.isEmpty()) {
            throw new BadValueException("is empty; write a path such as /admin, or remove the surplus comma");
        }
        if (text.length() > MAX_TEXT_CHARACTERS) {
            return;
        }
        String quoted = QuotedText.quote(text);
        Matcher url = HOST_AND_PATH.matcher(text);
        if (url.matches()) {
            throw new BadValueException("must start with /, but " + quoted + " starts with a host; write "
                    + QuotedText.quote(url.group(1)) + ", and put the host in 'domains'");
        }
        Matcher list = PATH_LIST.matcher(text);
        if (list.find()) {
            throw new BadValueException(
                    quoted + " would be a single path; write " + QuotedText.quote(text.substring(0, list.start()))
                            + ", or a list such as [" + QuotedText.line(list.replaceAll(", ")) + "]");
        }
        Matcher surplus = PATH_AND_PUNCTUATION.matcher(text);
        if (surplus.matches()) {
            throw new BadValueException(quoted + " ends in a comma or a quote, which would be part of the path; write "
                    + QuotedText.quote(surplus.group(1)));
        }
    }

    /** Masks the query of a URL, which may contain a signature. */
    static String withoutQuery(String url) {
        return URL_QUERY.matcher(url).replaceFirst("?" + QuotedText.MASK);
    }

    private static String withoutSecrets(String noUrl) {
        return withoutQuery(URL_USER.matcher(noUrl).replaceFirst("$1" + QuotedText.MASK + "@"));
    }

    /** The type of obsolete keys, which are still accepted but have no effect. */
    public static final ScalarType<String> IGNORED = new ScalarType<>("anything", text -> text);

    private ScalarTypes() {}

    /** Returns whether a value of this type may be written as true or false without quotes. */
    public static boolean acceptsBoolean(ValueType<?> type) {
        return type.equals(BOOLEAN)
                || (type instanceof ScalarType<?> scalar && scalar.choices().contains("true"));
    }

    /** Returns the error for text that Java cannot convert to a path. */
    public static BadValueException invalidFileName(String text) {
        boolean ascii = StandardCharsets.US_ASCII.newEncoder().canEncode(text);
        return new BadValueException(QuotedText.quote(text) + " is not a valid file name"
                + (ascii ? "" : " in the locale of this process; set LC_ALL=C.UTF-8"));
    }

    /** Returns a type for integers in the given inclusive range. */
    public static ScalarType<Integer> integer(int smallest, int largest) {
        return new ScalarType<>("number, " + smallest + " to " + largest, text -> {
            if (INTEGER_PATTERN.matcher(text).matches()) {
                long value = Long.parseLong(text);
                if (value >= smallest && value <= largest) {
                    return (int) value;
                }
            }
            throw new BadValueException(
                    "must be a number from " + smallest + " to " + largest + ", not " + QuotedText.quote(text));
        });
    }

    /** An integer percentage, with or without the percent sign. */
    public static final ScalarType<Integer> PERCENT = percent(100);

    /** Returns a type for percentages from 0 to {@code largest}, which must not exceed 999. */
    public static ScalarType<Integer> percent(int largest) {
        return new ScalarType<>("percentage", text -> {
            Matcher matcher = PERCENT_PATTERN.matcher(text);
            if (matcher.matches() && Integer.parseInt(matcher.group(1)) <= largest) {
                return Integer.parseInt(matcher.group(1));
            }
            throw new BadValueException(
                    "must be a percentage from 0% to " + largest + "%, not " + QuotedText.quote(text));
        });
    }

    /** Returns a type for durations in the given inclusive range. */
    public static ScalarType<Duration> duration(Duration shortest, Duration longest) {
        String range = durationText(shortest) + " to " + durationText(longest);
        return new ScalarType<>("duration, " + range, text -> {
            if (!DURATION_PATTERN.matcher(text).matches()) {
                throw new BadValueException("must be a duration with a unit, such as 500ms, 5s, 1m30s or 1h, not "
                        + QuotedText.quote(text));
            }
            Duration total = Duration.ZERO;
            Matcher part = DURATION_PART.matcher(text);
            while (part.find()) {
                long amount = Long.parseLong(part.group(1));
                total = total.plus(
                        switch (part.group(2)) {
                            case "ms" -> Duration.ofMillis(amount);
                            case "s" -> Duration.ofSeconds(amount);
                            case "m" -> Duration.ofMinutes(amount);
                            case "h" -> Duration.ofHours(amount);
                            default -> Duration.ofDays(amount);
                        });
            }
            if (total.compareTo(shortest) < 0 || total.compareTo(longest) > 0) {
                throw new BadValueException("must be " + range + ", not " + QuotedText.line(text));
            }
            return total;
        });
    }

    /** Returns a type for sizes in bytes in the given inclusive range. The units k, m and g are powers of 1024. */
    public static ScalarType<Long> size(long smallest, long largest) {
        return new ScalarType<>("size", text -> {
            Matcher matcher = SIZE_PATTERN.matcher(text);
            if (!matcher.matches()) {
                throw new BadValueException("must be a size such as 64k, 10m or 1g, not " + QuotedText.quote(text));
            }
            int shift = switch (matcher.group(2).toLowerCase(Locale.ROOT)) {
                case "k" -> 10;
                case "m" -> 20;
                case "g" -> 30;
                default -> 0;
            };
            long amount = Long.parseLong(matcher.group(1));
            if (amount < smallest >> shift || amount > largest >> shift || amount << shift < smallest) {
                throw new BadValueException("must be " + sizeText(smallest) + " to " + sizeText(largest) + ", not "
                        + QuotedText.line(text));
            }
            return amount << shift;
        });
    }

    /** Returns a type like {@link #size} that also accepts {@code auto}, which is parsed as empty. */
    public static ScalarType<OptionalLong> sizeOrAuto(long smallest, long largest) {
        ScalarType<Long> size = size(smallest, largest);
        return new ScalarType<>(
                "size or auto",
                text -> text.equalsIgnoreCase("auto") ? OptionalLong.empty() : OptionalLong.of(size.parse(text)));
    }

    /**
     * Returns a type for the constants of an enum. It accepts the names defined by {@link KebabCase}, ignoring case.
     *
     * @param what the noun to use in messages, such as {@code policy}
     */
    public static <E extends Enum<E>> ScalarType<E> choice(String what, Class<E> type) {
        Map<String, E> known = new LinkedHashMap<>();
        Arrays.stream(type.getEnumConstants()).forEach(constant -> known.put(KebabCase.of(constant), constant));
        return choice(what, known);
    }

    /** Returns a type that accepts any key of the map, ignoring case. The keys must be in lower case. */
    public static <T> ScalarType<T> choice(String what, Map<String, T> known) {
        return new ScalarType<>(known.keySet(), text -> {
            T found = known.get(text.toLowerCase(Locale.ROOT));
            if (found == null) {
                throw unknown(what, text, known.keySet());
            }
            return found;
        });
    }

    /**
     * Creates the exception for an unknown word. The message suggests the most similar known word, or else lists all
     * known words.
     */
    public static BadValueException unknown(String what, String text, Collection<String> known) {
        String hint = Suggestion.hint(text, known);
        return new BadValueException("unknown " + what + " " + QuotedText.quote(text)
                + (hint.isEmpty() ? "; use one of " + String.join(", ", known) : hint));
    }

    /** Formats a duration in configuration syntax, such as {@code 1m30s}. */
    public static String durationText(Duration duration) {
        if (duration.isZero()) {
            return "0s";
        }
        StringBuilder text = new StringBuilder();
        append(text, duration.toDays(), "d");
        append(text, duration.toHoursPart(), "h");
        append(text, duration.toMinutesPart(), "m");
        append(text, duration.toSecondsPart(), "s");
        append(text, duration.toMillisPart(), "ms");
        return text.toString();
    }

    private static void append(StringBuilder text, long amount, String unit) {
        if (amount > 0) {
            text.append(amount).append(unit);
        }
    }

    private static String sizeText(long bytes) {
        if (bytes >= 1 << 30 && bytes % (1 << 30) == 0) {
            return (bytes >> 30) + "g";
        }
        if (bytes >= 1 << 20 && bytes % (1 << 20) == 0) {
            return (bytes >> 20) + "m";
        }
        return bytes >= 1 << 10 && bytes % (1 << 10) == 0 ? (bytes >> 10) + "k" : Long.toString(bytes);
    }
}
