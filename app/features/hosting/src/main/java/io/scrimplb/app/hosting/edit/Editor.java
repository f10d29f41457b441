package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.hosting.edit.ChangeSet.Scrutiny;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.EditedDefinitions;
import io.scrimplb.app.platform.store.PlaceEdit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves every edit of application files and shared documents. Thread-safe; methods may block for several seconds.
 *
 * <p>An edit is checked as a whole, against one trial plan. Its places are then written in the {@link WriteOrder}.
 * If a write fails, or the result is
 * not served, the writes are taken back in the opposite order. After a crash, the next start does that.
 *
 * <p>While updates of the routes fail, a single write stays saved, because it may be needed to end the failure or to
 * keep somebody out. What it concerns is closed meanwhile.
 */
public final class Editor {

    private static final Logger log = LoggerFactory.getLogger(Editor.class);

    /**
     * The result of an edit.
     *
     * @param served where the edit's application is served, if that was awaited
     * @param notes one-line notes for the user
     * @param saved the result of the last write of a document
     * @param events the events that the caller must log. The revision of a single document is an event by itself
     * @param undo the ID with which the edit can be undone
     */
    public record Outcome(
            Optional<Placement> served,
            List<String> notes,
            Optional<SaveResult> saved,
            List<Change> events,
            Optional<String> undo) {}

    private final FileDrafts drafts;
    private final FileWrites files;
    private final Inquiries inquiries;
    private final Optional<SharedDocuments> documents;
    private final Optional<UndoRecords> records;

    /** Only a load balancer has {@code documents} and {@code records}. */
    public Editor(
            FileDrafts drafts,
            FileWrites files,
            Inquiries inquiries,
            Optional<SharedDocuments> documents,
            Optional<UndoRecords> records) {
        this.drafts = drafts;
        this.files = files;
        this.inquiries = inquiries;
        this.documents = documents;
        this.records = records;
    }

    /** Makes a dry run: throws what {@link #apply} would throw before it writes, and returns what would follow. */
    public Verdict check(ChangeSet edit) throws RefusedException, StoreException {
        Verdict verdict = check(edit, true);
        var unused = inSafeOrder(edit);
        return verdict;
    }

    private Verdict check(ChangeSet edit, boolean plans) throws RefusedException, StoreException {
        for (FileEdit file : edit.files()) {
            if (!file.before().reread().text().equals(file.before().text())) {
                throw outdated(file.before().path().toString());
            }
            if (edit.scrutiny() != Scrutiny.VALID) {
                files.check(file);
            }
            files.checkExposure(file);
        }
        if (plans && documents.isPresent()) {
            documents.get().validate(edit.documents());
        }
        Verdict verdict = documents.isPresent()
                ? documents.get().rules().tryOut(edit.documents(), definitionsIn(edit.files()), plans)
                : inquiries.tryOut(definitionsIn(edit.files()), plans);
        List<String> obstacles = switch (edit.scrutiny()) {
            case VALID -> List.of();
            case SERVABLE -> verdict.obstacles();
            case FREE, SERVED ->
                Stream.concat(verdict.obstacles().stream(), verdict.takeovers().stream())
                        .toList();
        };
        List<String> refusals = verdict.refusal().map(List::of).orElse(obstacles);
        if (!refusals.isEmpty()) {
            throw new RefusedException(String.join(" ", refusals));
        }
        return verdict;
    }

    /** Returns the error for an edit that is based on something other than the present content of a place. */
    public static StoreException outdated(String place) {
        return new StoreException(
                StoreException.Kind.CHANGED,
                place + " was changed by someone else in the meantime, so your change was not saved; start again");
    }

    private EditedDefinitions definitionsIn(List<FileEdit> edits) {
        return new EditedDefinitions(
                edits.stream()
                        .filter(FileEdit::changesText)
                        .flatMap(file -> file.announced().stream())
                        .toList(),
                edits.stream()
                        .flatMap(file -> file.changed().stream())
                        .map(application -> inquiries.inquired(application))
                        .toList(),
                edits.stream().flatMap(file -> file.removed().stream()).collect(Collectors.toSet()));
    }

    /** Saves an edit, and returns once it is in effect. */
    public Outcome apply(ChangeSet edit, Author author) throws RefusedException, StoreException {
        // The store orders the edits of a single document, so they need not wait for one that waits to be served.
        if (edit.files().isEmpty() && edit.documents().size() == 1 && edit.scrutiny() != Scrutiny.SERVED) {
            return run(edit, author);
        }
        synchronized (this) {
            return run(edit, author);
        }
    }

    private Outcome run(ChangeSet edit, Author author) throws RefusedException, StoreException {
        boolean wasFailing = failure().isPresent();
        Verdict verdict =
                check(edit, edit.scrutiny() != Scrutiny.VALID || edit.writes().size() > 1);
        List<List<PlaceEdit>> order = inSafeOrder(edit);
        List<PlaceEdit> writes = order.stream()
                .flatMap(List::stream)
                .filter(Set.copyOf(edit.writes())::contains)
                .toList();
        List<String> toClear = edit.removed().stream()
                .filter(name ->
                        documents.isPresent() && documents.get().cleaner().hasKeysToClear(name))
                .toList();
        boolean isOneDocument = writes.size() == 1 && edit.documents().size() == 1 && toClear.isEmpty();
        var events = new EditEvents(edit, author);
        var writer = new Author(author.name(), isOneDocument ? events.commentOfDocument() : Revision.PART);
        UndoRecord record = UndoRecord.begin(edit, writes);
        if (writes.size() > 1 && !verdict.isOutdated() && records.isPresent()) {
            records.get().begin(record);
        }

        List<Path> directories = edit.files().stream()
                .flatMap(file -> FileWrites.missingDirs(file).stream())
                .distinct()
                .toList();
        List<String> notes = new ArrayList<>(
                edit.files().stream().flatMap(file -> file.notes().stream()).toList());
        Optional<SaveResult> saved;
        Optional<Placement> served;
        try {
            notes.addAll(directories.isEmpty() ? List.of() : files.allow(directories));
            saved = write(order, writer, false, edit.isRemoval());
            served = edit.scrutiny() == Scrutiny.SERVED ? awaitServed(edit, verdict, notes) : Optional.empty();
        } catch (RefusedException | StoreException e) {
            if (wasFailing
                    && failure().isPresent()
                    && writes.size() == 1
                    && !reversalOf(record).ofWritten().isEmpty()
                    && (edit.scrutiny() == Scrutiny.SERVED || !edit.files().isEmpty())) {
                throw new RefusedException(e.getMessage() + " (the change stays saved)");
            }
            if (writes.size() > 1
                    || edit.scrutiny() == Scrutiny.SERVED
                    || !edit.files().isEmpty()) {
                compensate(record, verdict, directories, writer, e);
            }
            throw e;
        }

        saved.map(SaveResult::replication)
                .filter(replication -> !replication.missing().isEmpty())
                .ifPresent(replication -> notes.add(replication.message()));
        if (edit.scrutiny() == Scrutiny.SERVED) {
            edit.removed().forEach(name -> notes.addAll(reportRemoval(name)));
        }
        List<UndoRecord.Place> cleared = new ArrayList<>();
        for (String name : toClear) {
            documents
                    .orElseThrow()
                    .clearOverride(name, writer, notes)
                    .map(UndoRecord.Place::of)
                    .ifPresent(cleared::add);
        }
        if (edit.isRemoval()) {
            failure().ifPresent(reason -> addNotesOnFailure(reason, toClear, notes));
        }
        if (isOneDocument || writes.isEmpty()) {
            return new Outcome(
                    served,
                    notes,
                    saved,
                    List.of(),
                    saved.map(result -> result.revision().id()));
        }
        // The text of an invalid file may be anything, even a secret of somebody else. Without a subject, no one event
        // says all that an undo would take back.
        boolean isUndoable = records.isPresent()
                && !edit.subject().isEmpty()
                && edit.files().stream().allMatch(file -> file.before().errors().isEmpty());
        if (isUndoable) {
            var unused = records.get().put(record.finished(cleared));
        }
        records.ifPresent(kept -> kept.forget(record));
        return new Outcome(
                served,
                notes,
                saved,
                events.all(isUndoable ? record.id() : ""),
                Optional.of(record.id()).filter(id -> isUndoable));
    }

    /** Returns why this load balancer cannot update its routes. A backend does not know. */
    private Optional<String> failure() {
        return documents.flatMap(shared -> shared.rules().failure());
    }

    /** Without a plan, nobody can tell whether the name has another definition, so its override is not cleared. */
    private static void addNotesOnFailure(String reason, List<String> toClear, List<String> notes) {
        if (!notes.contains(reason)) {
            notes.add(reason);
        }
        for (String name : toClear) {
            notes.add("the override of " + name + " still has remove-filters or maintenance; once the routes are"
                    + " updated again, run: scrimp remove " + QuotedText.forShell(name));
        }
    }

    private List<List<PlaceEdit>> inSafeOrder(ChangeSet edit) throws RefusedException {
        return new WriteOrder(edit, documents.map(SharedDocuments::rules)).groups();
    }

    /**
     * Writes each group once the one before it is in effect.
     *
     * @param goesOnUnsaved whether a document that is in effect, but on no disk, counts as written
     * @param isRemoval see {@link ChangeSet#isRemoval}
     * @return the result of the last write of a document
     */
    private Optional<SaveResult> write(
            List<List<PlaceEdit>> groups, Author author, boolean goesOnUnsaved, boolean isRemoval)
            throws RefusedException, StoreException {
        Optional<SaveResult> saved = Optional.empty();
        for (Iterator<List<PlaceEdit>> each = groups.iterator(); each.hasNext(); ) {
            List<PlaceEdit> group = each.next();
            if (group.get(0) instanceof FileEdit) {
                files.write(group.stream().map(FileEdit.class::cast).toList());
                if (each.hasNext()) {
                    inquiries.awaitRoutes();
                }
                continue;
            }
            try {
                saved = Optional.of(documents
                        .orElseThrow()
                        .write(group.stream().map(DocumentEdit.class::cast).toList(), author, isRemoval));
            } catch (StoreException e) {
                if (!goesOnUnsaved || e.kind() != StoreException.Kind.UNSAVED) {
                    throw e;
                }
            }
        }
        return saved;
    }

    /** Returns where the edit's application is served, and adds to the notes. */
    private Optional<Placement> awaitServed(ChangeSet edit, Verdict verdict, List<String> notes)
            throws RefusedException {
        Map<String, Application> awaited = new LinkedHashMap<>();
        verdict.tried().forEach(tried -> awaited.put(tried.definition().name(), tried.definition()));
        edit.file()
                .flatMap(file -> file.after().endpoints(edit.subject()).stream().findFirst())
                .ifPresent(named -> awaited.put(named.name(), named));
        Map<String, Placement> answers = new HashMap<>();
        for (Application application : awaited.values()) {
            answers.put(application.name(), inquiries.ask(Inquiry.Question.SERVING, application));
        }
        // This comes last, because it cannot be taken back.
        List<String> ofDeploys = edit.files().stream()
                .flatMap(file -> files.endDeploy(file).stream())
                .toList();
        notes.addAll(ofDeploys);
        Application named = awaited.get(edit.subject());
        if (named == null) {
            return Optional.empty();
        }
        Placement served = ofDeploys.isEmpty()
                ? Objects.requireNonNull(answers.get(named.name()))
                : inquiries.ask(Inquiry.Question.SERVING, named);
        notes.addAll(0, served.notes());
        files.drainReminder(named.name()).ifPresent(notes::add);
        return Optional.of(served);
    }

    /** @throws RefusedException if the old state is not wholly restored; the message begins with that of the failure */
    private void compensate(
            UndoRecord record, Verdict verdict, List<Path> directories, Author author, Exception failure)
            throws RefusedException {
        if (verdict.isOutdated() && !reversalOf(record).ofWritten().isEmpty()) {
            throw new RefusedException(
                    failure.getMessage() + " (the change stays saved, because undoing it would remove the protection)");
        }
        try {
            takeBack(record, author);
        } catch (RefusedException | StoreException e) {
            throw new RefusedException(
                    failure.getMessage() + " (a part of the change could not be undone: " + e.getMessage() + ")");
        } finally {
            records.ifPresent(kept -> kept.forget(record));
        }
        if (!directories.isEmpty()) {
            files.disallow(directories);
        }
        try {
            for (Verdict.Tried tried : verdict.tried()) {
                inquiries.endNewGuards(tried);
            }
        } catch (RefusedException e) {
            throw new RefusedException(
                    failure.getMessage()
                            + " (the change was undone, but may have left a closed route; see 'scrimp status' on a load balancer)");
        }
        if (failure instanceof StoreException store && store.kind() == StoreException.Kind.UNSAVED) {
            throw new RefusedException(
                    "the change was undone, because no load balancer could save it; see 'scrimp status'");
        }
    }

    /** Stops at the first failure, because the earlier writes may protect what is left of the later ones. */
    private void takeBack(UndoRecord record, Author author) throws RefusedException, StoreException {
        // A disk that refuses these writes has refused those that they take back, too.
        var unused = write(WriteOrder.byKind(reversalOf(record).ofWritten()), author, true, false);
    }

    /** Takes back the edits that a crash has interrupted between two writes. */
    public synchronized void recover() {
        for (UndoRecord record : records.map(UndoRecords::unfinished).orElse(List.of())) {
            try {
                if (reversalOf(record).isHalfDone()) {
                    takeBack(record, new Author("scrimp", "took back an interrupted edit"));
                }
            } catch (RefusedException | StoreException e) {
                log.warn(
                        "an interrupted edit of {} is still partly in effect: {}",
                        record.application(),
                        e.getMessage());
            }
            records.ifPresent(kept -> kept.forget(record));
        }
    }

    /** Returns the edit that undoes an earlier one. */
    public ChangeSet undoOf(String id) throws RefusedException {
        UndoRecord record = records.orElseThrow().find(id);
        if (record.removed() && documents.orElseThrow().rules().isDefined(record.application())) {
            throw new RefusedException("the application is defined elsewhere now, so its removal cannot be undone; to"
                    + " bring it back from another machine, edit it in the console and choose this machine");
        }
        return reversalOf(record).asUndo();
    }

    private Reversal reversalOf(UndoRecord record) throws RefusedException {
        return new Reversal(
                record,
                drafts,
                documents.map(shared -> shared.store().current()).orElse(Configuration.EMPTY));
    }

    /** Tells the load balancers that an application was removed on purpose. Returns notes, because the edit is saved already. */
    private List<String> reportRemoval(String name) {
        Optional<String> other = files.otherDefinition(name);
        try {
            return other.isPresent()
                    ? List.of(other.get())
                    : inquiries.askAll(Inquiry.Question.REMOVING, name).notes();
        } catch (RefusedException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Makes the load balancers drop the absent definitions of an application that this process does not have. Routes that
     * were protected stay closed.
     *
     * @return one-line notes for the user, or empty if there was nothing to remove
     */
    public synchronized Optional<List<String>> forget(String name, Author author) throws RefusedException {
        Placement answer = inquiries.askAll(Inquiry.Question.REMOVING, name);
        List<String> notes = new ArrayList<>();
        documents.ifPresent(shared -> shared.clearOverride(name, new Author(author.name(), ""), notes));
        if (answer.state() == Placement.State.RELEASED || !notes.isEmpty()) {
            notes.addAll(answer.notes());
            return Optional.of(notes);
        }
        if (!answer.notes().isEmpty()) {
            throw new RefusedException("it is already gone. " + String.join("; ", answer.notes()));
        }
        return Optional.empty();
    }
}
