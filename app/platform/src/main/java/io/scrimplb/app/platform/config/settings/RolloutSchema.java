package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.VersionRange;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.proxy.spec.HashKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Defines the configuration keys {@code rollout} and {@code compatible-with}. */
public final class RolloutSchema {
    private static final int MAX_RANGE_CHARS = 64;

    private static final ScalarType<String> RANGE = new ScalarType<>("version or range", text -> {
        if (text.length() > MAX_RANGE_CHARS || !VersionRange.isValid(text)) {
            throw new BadValueException("must be a version, or a range such as 2.3.x or >=2.3.0 <2.5.0, of at most "
                    + MAX_RANGE_CHARS + " characters, not " + QuotedText.quote(text));
        }
        return text;
    });

    private static final ScalarType<HashKey> PIN_TYPE = new ScalarType<>("header:NAME | cookie:NAME", text -> {
        if (!text.startsWith("header:") && !text.startsWith("cookie:")) {
            throw new BadValueException("must be header:NAME or cookie:NAME, not " + QuotedText.quote(text));
        }
        return BalanceSchema.HASH_KEY_TYPE.parse(text);
    });

    public static final Key<List<String>> COMPATIBLE_WITH = Key.of(
            "compatible-with",
            new ListType<>("versions and ranges", RANGE),
            "Additional versions that may serve alongside this version, such as 2.3.x. At most 8 entries.");

    public static final Key<List<Integer>> STEPS = Key.of(
                    "steps",
                    new ListType<>("percentages", ScalarTypes.PERCENT),
                    "Share of the clients that the new version gets at each step. The version is promoted"
                            + " after the last step.")
            .defaultsTo("5%,25%,50%,100%");

    public static final Key<Values> AUTOMATIC = Key.of(
            "automatic",
            ObjectType.optional(
                    STEPS,
                    Key.of(
                                    "step-time",
                                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(7)),
                                    "Minimum duration of a step.")
                            .defaultsTo("2m"),
                    Key.of(
                                    "min-requests",
                                    ScalarTypes.integer(10, 1_000_000),
                                    "Minimum number of requests that each version must receive before the next step.")
                            .defaultsTo("100"),
                    Key.of(
                                    "max-extra-errors",
                                    ScalarTypes.PERCENT,
                                    "Percentage points by which the new version's error rate may exceed"
                                            + " that of the current version.")
                            .defaultsTo("2%"),
                    Key.of(
                                    "max-extra-latency",
                                    ScalarTypes.percent(999),
                                    "How much the new version's median response time may exceed that of"
                                            + " the current version.")
                            .defaultsTo("50%")),
            "Promotes a new compatible version step by step, or rolls it back. Use this key instead of"
                    + " 'canary'. An empty object, {}, selects the default settings. Off by default.");

    public static final Key<Values> ROLLOUT = Key.of(
            "rollout",
            ObjectType.optional(
                    Key.of(
                                    "gate",
                                    ScalarTypes.BOOLEAN,
                                    "Puts a version on hold if it is incompatible with the serving version.")
                            .defaultsTo("true"),
                    Key.of(
                                    "prefer",
                                    ScalarTypes.choice("preference", RolloutSettings.Prefer.class),
                                    "Which version gets the requests when several compatible versions"
                                            + " are running. The other versions get only the requests that the"
                                            + " preferred version cannot take. Has no effect if 'canary' or"
                                            + " 'automatic' is set.")
                            .defaultsTo("none"),
                    Key.of(
                            "canary",
                            ScalarTypes.PERCENT,
                            "Share of the clients that are sent to a new compatible version until you promote it."),
                    Key.of(
                                    "canary-key",
                                    BalanceSchema.HASH_KEY_TYPE,
                                    "The part of a request that decides which version serves it."
                                            + " Requests with the same value get the same version. If a request"
                                            + " has no such value, the client's address is used.")
                            .defaultsTo("client"),
                    Key.of(
                            "pin",
                            PIN_TYPE,
                            "Lets any client request a specific version, even one that is on hold. Off by"
                                    + " default."),
                    AUTOMATIC),
            "How a new version gets requests. See [Versions](../how-to/versions.md).");

    public static final Key<Values> OWN_ROLLOUT = ROLLOUT.inherited();

    private RolloutSchema() {}

    /** Returns an error message if the list of rollout steps is invalid. */
    public static Optional<String> fault(List<Integer> steps) {
        boolean valid = !steps.isEmpty()
                && steps.size() <= RolloutSettings.Automatic.MAX_STEPS
                && steps.get(0) > 0
                && steps.get(0) < 100
                && IntStream.range(1, steps.size()).allMatch(i -> steps.get(i - 1) < steps.get(i));
        return valid
                ? Optional.empty()
                : Optional.of("must be 1 to " + RolloutSettings.Automatic.MAX_STEPS
                        + " increasing percentages, such as 5%, 25%, 100%; the first must be between 1% and 99%");
    }
}
