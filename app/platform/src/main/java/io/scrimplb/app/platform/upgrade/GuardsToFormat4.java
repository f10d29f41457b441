package io.scrimplb.app.platform.upgrade;

import io.scrimplb.app.platform.process.state.SavedStates;
import java.util.List;
import java.util.Optional;

/**
 * Lets the differences between the load balancers' filters for all applications survive, and gives both tables of guards
 * their second copy. The guards themselves are converted when they are read, because peers send them in the same form.
 */
final class GuardsToFormat4 {

    private static final String DEFAULTS = "cluster/file-defaults.jsonl";
    private static final String STAMP = "stamp-millis";

    private GuardsToFormat4() {}

    static void convert(StateFiles files) {
        long latest = files.read(DEFAULTS)
                .orElse("")
                .lines()
                .flatMap(line -> StateFiles.object(line).stream())
                .mapToLong(entry -> entry.path(STAMP).asLong())
                .max()
                .orElse(0);
        // A load balancer obeyed a peer's file only if its own had no filters, and had not changed since.
        files.editJson(DEFAULTS, entry -> {
            long accepted = entry.path("hashes").isEmpty() ? entry.path(STAMP).asLong() : latest;
            if (entry.has(STAMP) && accepted > 0) {
                entry.put("accepted-millis", accepted);
            }
        });
        for (String name : List.of(DEFAULTS, "cluster/guards.jsonl")) {
            Optional<String> text = files.read(name);
            if (text.filter(String::isEmpty).isPresent()) {
                // From now on, an empty file counts as damaged.
                files.write(name, "\n");
            } else {
                text.ifPresent(lines -> files.write(name + SavedStates.COPY, lines));
            }
        }
    }
}
