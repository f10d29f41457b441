package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.config.ChangeSummary;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.process.Difference;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records changes to the shared configuration and their authors in the {@link EventLog}. Thread-safe. */
public final class ConfigurationChanges implements Consumer<Configuration> {
    private final EventLog events;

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
            if (before != null && isNew(before.revision(current.key()), current)) {
                events.add(new ClusterEvent(
                        ClusterEvent.Severity.INFO,
                        "configuration-changed",
                        target(current.key()),
                        text(before.revision(current.key()), current),
                        current.id()));
            }
            if (before != null) {
                reportLosses(before.documents().get(current.key()), document);
            }
        }
        before = now;
    }

    private static boolean isNew(Optional<Revision> seen, Revision current) {
        return !seen.map(Revision::id).equals(Optional.of(current.id()))
                && !current.comment().startsWith(Revision.PART);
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

    private static ClusterEvent.Target target(DocumentKey key) {
        return switch (key.kind()) {
            case "applications", "static-backends" ->
                new ClusterEvent.Target(key.toString(), key.name(), key.name(), "");
            case "members" -> new ClusterEvent.Target(key.toString(), key.name(), "", key.name());
            default ->
                ClusterEvent.Target.named(key.toString())
                        .withLabel(
                                key.name().equals(SharedConfigReader.ACME)
                                        ? "Automatic certificates"
                                        : "Settings for all applications");
        };
    }

    /**
     * Only the document that defines an application adds or removes it; any other merely changes its subject. A comment
     * takes the place of the summary, because it knows the purpose of the change.
     */
    private static String text(Optional<Revision> seen, Revision revision) {
        Optional<String> before = seen.flatMap(Revision::content);
        // A load balancer that was away has missed revisions, and so cannot tell what the last one has changed.
        boolean follows = seen.map(last -> revision.parents().indexOf(last.id()) == 0)
                .orElse(revision.parents().isEmpty());
        boolean isDefinition = revision.key().kind().equals(DocumentSchema.STATIC_BACKENDS);
        JsonNode after = keysOf(revision.content());
        String action = "changed";
        String summary = follows ? ChangeSummary.between(keysOf(before), after) : "";
        if (revision.content().isEmpty() && isDefinition) {
            action = "removed";
            summary = "";
        } else if (follows && before.isEmpty() && isDefinition) {
            action = "added";
            summary = ChangeSummary.ofNew(after);
        }
        return Change.of(Change.Kind.CONFIGURATION, revision.key().name(), action)
                .withDetail(revision.comment().isEmpty() ? summary : revision.comment())
                .message(revision.author());
    }

    private static JsonNode keysOf(Optional<String> content) {
        return DocumentContent.read(content.orElse("{}"));
    }
}
