package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.platform.cli.CommandSpecs;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** The options {@code --since} and {@code --until}, which take times in the local time zone. */
final class PeriodOptions {
    private static final String FORMS =
            "must be a time ago such as 2h or 3d, or a time such as 14:00, \"yesterday 14:00\" or \"2026-05-01 14:00\"";

    private static final ScalarType<Duration> AGO = ScalarTypes.duration(Duration.ZERO, Duration.ofDays(3_650));

    private static final Pattern LOCAL =
            Pattern.compile("(today|yesterday|\\d{4}-\\d\\d-\\d\\d)?[ T]*(\\d{1,2}:\\d\\d(?::\\d\\d)?)?");

    private static final DateTimeFormatter TIME_OF_DAY = DateTimeFormatter.ofPattern("H:mm[:ss]", Locale.ROOT);
    private static final DateTimeFormatter SHOWN = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    private final CommandSpec spec;
    private final Supplier<Optional<String>> since;
    private final Supplier<Optional<String>> until;
    private final ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());

    PeriodOptions(CommandSpec spec) {
        this.spec = spec;
        this.since =
                CommandSpecs.option(spec, "TIME", "Such as 2h, 14:00 or \"yesterday 14:00\"", this::checked, "--since");
        this.until = CommandSpecs.option(spec, "TIME", "The end of the period. Default: now", this::checked, "--until");
    }

    private String checked(String text) {
        var unused = parse(text, now, Optional.empty());
        return text;
    }

    boolean isGiven() {
        return since.get().isPresent() || until.get().isPresent();
    }

    /** Returns the parameters of an API call, each of which begins with {@code &}. */
    String parameters() {
        Optional<Instant> from = since.get().map(text -> parse(text, now, Optional.empty()));
        Optional<Instant> to = until.get().map(text -> parse(text, now, from));
        if (from.isPresent()
                && !from.get().isBefore(to.filter(now.toInstant()::isAfter).orElse(now.toInstant()))) {
            throw new ParameterException(spec.commandLine(), "--since must be in the past, and before --until");
        }
        return from.map(time -> "&since=" + time).orElse("")
                + to.map(time -> "&until=" + time).orElse("");
    }

    /**
     * Reads a time. A time of day alone is the last such time, or for the end of a period, the first after its start.
     *
     * @throws IllegalArgumentException if the text has none of the accepted forms
     */
    static Instant parse(String text, ZonedDateTime now, Optional<Instant> start) {
        try {
            Matcher local = LOCAL.matcher(text);
            if (!local.matches() || (local.group(1) == null && local.group(2) == null)) {
                return text.contains(":")
                        ? OffsetDateTime.parse(text).toInstant()
                        : now.toInstant().minus(AGO.parse(text));
            }
            LocalTime time = local.group(2) == null ? LocalTime.MIDNIGHT : LocalTime.parse(local.group(2), TIME_OF_DAY);
            if (local.group(1) != null) {
                return ZonedDateTime.of(day(local.group(1), now.toLocalDate()), time, now.getZone())
                        .toInstant();
            }
            if (start.isPresent()) {
                ZonedDateTime sameDay = start.get().atZone(now.getZone()).with(time);
                return (sameDay.toInstant().isAfter(start.get()) ? sameDay : sameDay.plusDays(1)).toInstant();
            }
            ZonedDateTime today = now.with(time);
            return (today.isAfter(now) ? today.minusDays(1) : today).toInstant();
        } catch (DateTimeException | BadValueException e) {
            throw new IllegalArgumentException(FORMS, e);
        }
    }

    private static LocalDate day(String text, LocalDate today) {
        return switch (text) {
            case "today" -> today;
            case "yesterday" -> today.minusDays(1);
            default -> LocalDate.parse(text);
        };
    }

    /** Formats a time in the local time zone. */
    static String text(Instant time) {
        return SHOWN.format(time.atZone(ZoneId.systemDefault()));
    }

    /** Returns the short name of the local time zone at that time, such as CEST. */
    static String zone(Instant time) {
        return DateTimeFormatter.ofPattern("z", Locale.ENGLISH).format(time.atZone(ZoneId.systemDefault()));
    }
}
