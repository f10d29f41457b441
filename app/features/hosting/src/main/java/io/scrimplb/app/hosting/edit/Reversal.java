package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.hosting.edit.ChangeSet.Scrutiny;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.PlaceEdit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The edits that return the places of an {@link UndoRecord} to their former text, and end the protection that they have gained. */
final class Reversal {

    /** @param isAsLeft whether the place still has the text that the edit gave it */
    private record Return(PlaceEdit edit, boolean isAsLeft) {

        boolean isAsBefore() {
            return edit.textBefore().equals(edit.textAfter());
        }
    }

    private final String application;

    /** The last write first. */
    private final List<Return> returns = new ArrayList<>();

    /** Reads the files. */
    Reversal(UndoRecord record, FileDrafts drafts, Configuration present) throws RefusedException {
        this.application = record.application();
        for (UndoRecord.Place place : record.places()) {
            PlaceEdit edit = place.document().isPresent()
                    ? DocumentEdit.of(present, place.document().get(), place.before(), Consent.REMOVED)
                    : returnOf(drafts.fileNamed(place.name()), place.before());
            returns.add(
                    0, new Return(edit, UndoRecord.Place.hash(edit.textBefore()).equals(place.after())));
        }
    }

    /** Unlike an ordinary edit, this one may remove applications, and does not extend {@code allowed-dirs}. */
    private FileEdit returnOf(ApplicationFile present, Optional<String> text) {
        ApplicationFile former = text.map(present::withText).orElseGet(present::deleted);
        return new FileEdit(application, present, former, false).with(Consent.REMOVED);
    }

    /** Returns the edits for the places that have been written, in the order in which to take them back. */
    List<PlaceEdit> ofWritten() {
        return returns.stream()
                .filter(one -> one.isAsLeft() && !one.isAsBefore())
                .map(Return::edit)
                .toList();
    }

    /** Returns whether some places have yet to be written, and nobody else has changed any. */
    boolean isHalfDone() {
        return returns.stream().allMatch(one -> one.isAsLeft() || one.isAsBefore())
                && !returns.stream().allMatch(Return::isAsLeft);
    }

    /** @throws RefusedException if a place has changed since the edit */
    ChangeSet asUndo() throws RefusedException {
        List<FileEdit> files = new ArrayList<>();
        List<DocumentEdit> documents = new ArrayList<>();
        for (Return one : returns) {
            if (!one.isAsLeft()
                    || (one.edit() instanceof FileEdit file
                            && !file.before().errors().isEmpty())) {
                throw new RefusedException(
                        one.edit().place() + " has been edited since, so the change cannot be undone");
            }
            if (one.edit() instanceof DocumentEdit document) {
                documents.add(document);
            } else if (one.edit() instanceof FileEdit file) {
                if (!file.after().errors().isEmpty()) {
                    throw new RefusedException("the earlier file is no longer valid: "
                            + file.after().errors().get(0));
                }
                files.add(file);
            }
        }
        return new ChangeSet(
                application, files, documents, files.isEmpty() ? Scrutiny.SERVABLE : Scrutiny.SERVED, true);
    }
}
