package io.scrimplb.app.monitoring.fleet;

import io.scrimplb.app.store.Configuration;
import io.scrimplb.app.store.Revision;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes changes of the shared configuration to the {@link EventLog}, with who made them. Thread-safe. */
public final class ConfigurationChanges implements Consumer<Configuration> {
    private final EventLog events;
    private @Nullable Set<String> known;

    public ConfigurationChanges(EventLog events) {
        this.events = events;
    }

    /** Takes the current configuration. The first one is not news. */
    @Override
    public synchronized void accept(Configuration now) {
        Set<String> before = known;
        Set<String> revisions = new HashSet<>();
        now.documents().forEach((key, document) -> {
            Revision current = document.current();
            revisions.add(current.id());
            if (before != null && !before.contains(current.id())) {
                events.add(new ClusterEvent(
                        ClusterEvent.Severity.INFO,
                        "configuration-changed",
                        key.toString(),
                        text(current),
                        current.id()));
            }
        });
        known = revisions;
    }

    /** Whether nothing has changed the document since this revision, so that it can be undone. */
    public synchronized boolean isCurrent(String revision) {
        return known != null && known.contains(revision);
    }

    private static String text(Revision revision) {
        String did = revision.content().isPresent() ? "changed by " : "deleted by ";
        return did + revision.author() + (revision.comment().isEmpty() ? "" : ": " + revision.comment());
    }
}
