package io.scrimplb.app.platform.api;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.io.KebabCase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The admin resources for the log level. They affect only the process that receives the request. Thread-safe. */
public final class ProcessResources {
    private static final Logger log = LoggerFactory.getLogger(ProcessResources.class);

    private static final String LOG_LEVEL = "/api/v1/log-level";

    private static final Key<Level> LEVEL = Key.of(
                    "level", ScalarTypes.choice("level", Level.class), "Lowest level that is logged.")
            .mandatory();
    /**
     * The duration of a log level change. Changes are always temporary, because debug logging can fill the disk if left
     * on.
     */
    private static final Key<Duration> TIME = Key.of(
                    "for",
                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
                    "Time after which the previous log level is restored.")
            .defaultsTo("10m");

    private static final ObjectType BODY = ObjectType.optional(LEVEL, TIME);

    /**
     * The current log level.
     *
     * @param until when the configured level will be restored
     */
    private record Current(Level level, Optional<Instant> until) {}

    private final LogLevel level;

    public ProcessResources(LogLevel level) {
        this.level = level;
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", LOG_LEVEL, Access.READ, request -> logLevel()),
                new Resource("PUT", LOG_LEVEL, Access.OPERATE, this::setLogLevel),
                new Resource("DELETE", LOG_LEVEL, Access.OPERATE, request -> resetLogLevel()));
    }

    private Reply logLevel() {
        return Reply.json(200, new Current(level.current(), level.end()));
    }

    private Reply setLogLevel(AdminRequest request) throws RequestRefusedException {
        ProblemList problems = new ProblemList();
        Optional<Values> wanted = new DocumentParser("body", problems)
                .parse(request.text(), false)
                .flatMap(node -> new SchemaReader(problems, (key, siblings) -> key.type()).read(BODY, node, ""));
        if (wanted.isEmpty() || !problems.isEmpty()) {
            return Reply.text(
                    422, problems.list().stream().map(Problem::toString).collect(Collectors.joining("\n")));
        }
        Level chosen = wanted.get().need(LEVEL);
        Duration time = wanted.get().need(TIME);
        log.info("{} set the log level to {} for {} s", request.caller().name(), chosen, time.toSeconds());
        return level.set(chosen, time)
                ? logLevel()
                        .withChange(change("set the log level to " + KebabCase.of(chosen) + " for "
                                + ScalarTypes.durationText(time)))
                : Reply.text(501, "the log level cannot be changed at run time with this logger");
    }

    private Reply resetLogLevel() {
        boolean wasSet = level.end().isPresent();
        level.reset();
        return logLevel().withChangeIf(wasSet, change("restored the log level"));
    }

    private static Change change(String detail) {
        return Change.ofThisMachine(Change.Kind.CONFIGURATION, "changed").withDetail(detail);
    }
}
