package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.config.ChangeSummary;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes an edit for the event log. However many places it writes, it is one event for each application. */
final class EditEvents {

    private final ChangeSet edit;
    private final String comment;

    EditEvents(ChangeSet edit, Author author) {
        this.edit = edit;
        this.comment = UntrustedText.printable(author.comment());
    }

    /**
     * An Undo takes back exactly the event beside it, so an edit without a subject, which is many events, offers none.
     *
     * @param id that of the edit's undo, or empty
     */
    List<Change> all(String id) {
        boolean hasSubject = !edit.subject().isEmpty();
        List<Change> events = new ArrayList<>(List.of(ofSubject().withRevision(id)));
        for (DocumentEdit document : edit.documents()) {
            if (!hasSubject && document.isDefinition()) {
                events.add(describe(
                        document.key().name(),
                        document.textBefore().map(DocumentContent::read),
                        document.textAfter().map(DocumentContent::read)));
            }
        }
        for (FileEdit file : edit.files()) {
            file.names().stream()
                    .filter(name -> !name.equals(edit.subject()))
                    .filter(name -> !Application.haveSameContent(
                            file.before().endpoints(name), file.after().endpoints(name)))
                    .forEach(name -> events.add(describe(
                            name, file.before().keys(name), file.after().keys(name))));
        }
        return events;
    }

    /** Returns the comment for a document that is the only place, and whose revision is therefore the event. */
    String commentOfDocument() {
        // A caller must not be able to hide its event.
        return edit.isUndo() ? ofSubject().detail() : comment.replaceFirst("^" + Revision.PART, "($0)");
    }

    private Change ofSubject() {
        Change definition = edit.file()
                        .filter(file -> !file.before().errors().isEmpty())
                        .isPresent()
                ? Change.ofApplication(Change.Kind.CONFIGURATION, edit.subject(), "corrected")
                : describe(edit.subject(), edit.definitionBefore(edit.subject()), edit.definitionAfter(edit.subject()));
        Stream<String> ofSettings =
                edit.documents().stream().filter(other -> !other.isDefinition()).map(this::summaryOf);
        String summary = Stream.concat(Stream.of(definition.detail()), ofSettings)
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining("; "));
        String detail = comment.isEmpty() ? summary : comment;
        return definition.withDetail(UntrustedText.shorten(
                edit.isUndo() ? "undo" + (detail.isEmpty() ? "" : " (" + detail + ")") : detail,
                Edit.MAX_COMMENT_CHARS / 2));
    }

    private String summaryOf(DocumentEdit settings) {
        boolean isOfSubject = edit.subject().isEmpty()
                ? edit.writes().size() == 1
                : settings.key().kind().equals(DocumentSchema.APPLICATIONS);
        return isOfSubject
                ? ChangeSummary.between(settings.keysBefore(), settings.keysAfter())
                : settings.key() + " changed";
    }

    private static Change describe(String name, Optional<JsonNode> before, Optional<JsonNode> after) {
        if (name.isEmpty()) {
            return Change.of(Change.Kind.CONFIGURATION, "The configuration", "changed");
        }
        Function<String, Change> change = action -> Change.ofApplication(Change.Kind.CONFIGURATION, name, action);
        if (after.isEmpty()) {
            return change.apply(before.isEmpty() ? "changed" : "removed");
        }
        return before.map(former -> change.apply("changed").withDetail(ChangeSummary.between(former, after.get())))
                .orElseGet(() -> change.apply("added").withDetail(ChangeSummary.ofNew(after.get())));
    }
}
