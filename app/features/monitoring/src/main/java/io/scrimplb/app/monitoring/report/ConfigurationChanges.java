package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.process.Difference;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records changes to the shared configuration and their authors in the {@link EventLog}. Thread-safe. */
public final class ConfigurationChanges implements Consumer<Configuration> {
    private final EventLog events;
    private final Set<String> known = new HashSet<>();
    private @Nullable Configuration before;

    public ConfigurationChanges(EventLog events) {
        this.events = events;
    }

    /** Logs an event for each changed document. The first configuration produces no events. */
    @Override
    public synchronized void accept(Configuration now) {
        Difference<Document> changed = now.since(before == null ? Configuration.EMPTY : before);
        for (Document document : changed.added()) {
            Revision current = document.current();
            if (before != null && !known.contains(current.id())) {
                events.add(new ClusterEvent(
                        ClusterEvent.Severity.INFO,
                        "configuration-changed",
                        target(current.key()),
                        text(current),
                        current.id()));
            }
            if (before != null) {
                reportLosses(before.documents().get(current.key()), document);
            }
        }
        changed.removed().forEach(document -> known.remove(document.current().id()));
        changed.added().forEach(document -> known.add(document.current().id()));
        before = now;
    }

    private void reportLosses(@Nullable Document earlier, Document document) {
        for (Revision lost : document.lost()) {
            if ((earlier == null || !earlier.lost().contains(lost))
                    && !lost.content().equals(document.content())) {
                events.add(ClusterEvent.warning(
                        "configuration-change-lost",
                        target(lost.key()),
                        "the change made " + Change.attribution(lost.author()) + " at " + lost.time()
                                + " was overwritten by a later change at another load balancer; it is kept as revision "
                                + lost.id()));
            }
        }
    }

    /** Returns whether a revision is still the latest revision of its document, so that it can be undone. */
    public synchronized boolean isCurrent(String revision) {
        return known.contains(revision);
    }

    private static ClusterEvent.Target target(DocumentKey key) {
        return switch (key.kind()) {
            case "applications", "static-backends" ->
                new ClusterEvent.Target(key.toString(), key.name(), key.name(), "");
            case "members" -> new ClusterEvent.Target(key.toString(), key.name(), "", key.name());
            default -> ClusterEvent.Target.named(key.toString());
        };
    }

    private static String text(Revision revision) {
        String did = revision.content().isPresent() ? "changed " : "deleted ";
        String who = Change.attribution(revision.author());
        return did + who + (revision.comment().isEmpty() ? "" : ": " + revision.comment());
    }
}
