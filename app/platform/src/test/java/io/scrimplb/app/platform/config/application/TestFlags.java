package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.Values;
import java.util.List;
import java.util.Optional;

/** Turns {@code --app} flags into definitions. */
public final class TestFlags {
    private TestFlags() {}

    /** @throws IllegalArgumentException if a file could not define such an application */
    public static Application toConfig(ApplicationFlag flag) {
        ProblemList problems = new ProblemList();
        Optional<Values> values = new SchemaReader(problems, (key, siblings) -> key.type())
                .read(ApplicationSchema.APPLICATION, flag.toNode(new ValueOrigin.Flag(flag.name())), "");
        values.ifPresent(read -> new ApplicationChecks(problems).checkApplications(List.of(read)));
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(problems.list().get(0).toString());
        }
        return ApplicationSchema.toConfigs(values.orElseThrow(), AllowedDirs.ANY)
                .get(0);
    }
}
