package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Defines the configuration keys for stopping an idle application. These settings are local: they are not sent to load
 * balancers, and cannot be set through the admin API or the configuration store.
 */
public final class SleepSchema {
    private static final String SERVICE = ".service";

    /**
     * Matches the unit names allowed by systemd.unit(5), except names that systemctl would treat as an option or
     * pattern.
     */
    private static final Pattern UNIT_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_:.@\\\\-]{0,240}");

    /** Matches units other than services, such as {@code poweroff.target}, which cannot be applications. */
    private static final Pattern OTHER_TYPE =
            Pattern.compile(".*\\.(target|socket|mount|automount|swap|path|timer|slice|scope|device)");

    private static final ScalarType<String> SERVICE_NAME = new ScalarType<>("name of a service", text -> {
        if (!UNIT_NAME.matcher(text).matches() || OTHER_TYPE.matcher(text).matches()) {
            throw new BadValueException(
                    "must be the name of a systemd service, such as blog.service, not " + QuotedText.quote(text));
        }
        return text.endsWith(SERVICE) ? text : text + SERVICE;
    });

    static final Key<Duration> SLEEP_AFTER = Key.of(
            "sleep-after",
            ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(30)),
            "Stops the container or unit after it has had no requests or connections for this long. The next"
                    + " request starts it again and waits until it is ready. Off by default. See [Sleep](../how-to/scale-to-zero.md).");
    static final Key<String> UNIT =
            Key.of("unit", SERVICE_NAME, "The systemd service to stop and start when 'sleep-after' is set.");
    public static final Key<List<String>> ALLOWED_UNITS = Key.of(
            "allowed-units",
            new ListType<>("names of services", SERVICE_NAME),
            "The systemd services that are allowed as the 'unit' of an application defined in"
                    + " application-config-dir. Default: none.");

    private SleepSchema() {}

    static Optional<SleepConfig> toConfig(Values application) {
        return application.find(SLEEP_AFTER).map(after -> new SleepConfig(after, application.find(UNIT)));
    }

    /**
     * Checks that {@code sleep-after} is accompanied by {@code unit}, the systemd service to stop and start, and vice
     * versa. A container needs no {@code unit}, because the container itself is stopped and started.
     */
    static void check(Values application, ProblemList problems) {
        if (application.has(SLEEP_AFTER)
                && application.is(ApplicationSchema.PROTOCOL, ApplicationProtocol::usesTcp)
                && !application.has(UNIT)
                && !application.has(LocalTargetSchema.CONTAINER)
                && !(application.origin() instanceof ValueOrigin.Container)) {
            problems.add(
                    application,
                    SLEEP_AFTER,
                    "requires 'unit', the systemd service to stop and start, such as unit: blog.service");
        } else if (application.has(UNIT) && !application.has(SLEEP_AFTER)) {
            problems.add(
                    application,
                    UNIT,
                    "has no effect without sleep-after; add a setting such as sleep-after: 15m, or remove 'unit'");
        }
    }

    /**
     * Checks that an application file names an allowed systemd unit. Otherwise, anyone who can write to {@code
     * application-config-dir} could use this process's permissions to start and stop services or containers.
     */
    static void checkAllowed(Values application, List<String> allowed, ProblemList problems) {
        if (application.has(SLEEP_AFTER) && application.has(LocalTargetSchema.CONTAINER) && !application.has(UNIT)) {
            problems.add(
                    application,
                    SLEEP_AFTER,
                    "cannot stop a container from an application file; define the application with labels, or under 'applications' in the configuration file");
        }
        application
                .find(UNIT)
                .filter(unit -> !allowed.contains(unit))
                .ifPresent(unit -> problems.add(
                        application,
                        UNIT,
                        QuotedText.quote(unit) + " is not in allowed-units; add it there and restart Scrimp LB"));
    }
}
