package io.scrimplb.app.hosting.export;

import io.scrimplb.app.hosting.edit.Author;
import io.scrimplb.app.hosting.edit.ChangeSet;
import io.scrimplb.app.hosting.edit.Editor;
import io.scrimplb.app.hosting.edit.FileEdit;
import io.scrimplb.app.hosting.edit.Inquiries;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.hosting.export.Proposal.TableEdit;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Applies an export, all or nothing. The editor saves its files and documents, and takes them back if that fails. The
 * tables of other modules are therefore written first, and restored after a failure. Thread-safe; methods block.
 *
 * <p>On a rebuilt machine, programs, directories and containers may arrive later, so an application is saved even if it
 * cannot be served yet.
 */
public final class ConfigApply {
    /** How long the load balancers may take to save the changes of one table. */
    private static final Duration TABLE_LIMIT = Duration.ofSeconds(20);

    /**
     * What applying a file changes.
     *
     * @param difference the lines to show; empty if the state already matches the file
     * @param risks one sentence for each consequence that the operator has to accept
     * @param revision identifies the difference and the risks
     * @param notes what has happened besides; empty for a dry run
     */
    public record Preview(List<String> difference, List<String> risks, String revision, List<String> notes) {}

    /** @param events the events that the caller must log */
    public record Applied(Preview preview, List<Change> events) {}

    /**
     * A file to apply.
     *
     * @param source its name, for error messages
     * @param isAtSocket whether the caller is connected through the Unix socket. Only then may it replace an invalid file,
     *     or give an application a directory, list file, socket or unit
     */
    public record Input(String source, String text, boolean isAtSocket) {}

    private final ConfigExport state;
    private final Editor editor;
    private final Inquiries inquiries;

    public ConfigApply(ConfigExport state, Editor editor, Inquiries inquiries) {
        this.state = state;
        this.editor = editor;
        this.inquiries = inquiries;
    }

    /** Checks a file, and changes nothing. */
    public synchronized Preview preview(Input file) throws ConfigException, RefusedException, StoreException {
        return previewOf(checked(file), List.of());
    }

    /**
     * Applies a file, and returns once the load balancers route by it.
     *
     * @param revision that of the preview which the operator has accepted. Without one, the file must have no risks
     */
    public synchronized Applied apply(Input file, Optional<String> revision, Author author)
            throws ConfigException, RefusedException, StoreException {
        Proposal proposal = checked(file);
        if (revision.isPresent() && !revision.get().equals(proposal.revision())) {
            throw new StoreException(
                    StoreException.Kind.CHANGED,
                    "nothing was changed, because the settings have changed since the difference was shown; start again");
        }
        if (revision.isEmpty() && !proposal.risks().isEmpty()) {
            throw new RefusedException("nothing was changed; to accept these risks, send the revision of a dry run: "
                    + String.join("; ", proposal.risks()));
        }
        List<String> notes = new ArrayList<>();
        List<Change> events = new ArrayList<>();
        Deque<TableEdit> begun = new ArrayDeque<>();
        try {
            for (TableEdit edit : proposal.tables) {
                begun.push(edit);
                if (awaited(edit.save().apply(author.name()))
                        .filter(saved -> !saved.isUnsaved())
                        .isEmpty()) {
                    throw new RefusedException(
                            "the section " + edit.name() + " could not be saved; see 'scrimp status'");
                }
                events.add(Change.of(Change.Kind.CONFIGURATION, "The " + edit.name(), "changed")
                        .withDetail(Problem.listed(edit.entries(), 3)));
            }
            if (hasEdits(proposal)) {
                Editor.Outcome outcome = editor.apply(changeSet(proposal), author);
                notes.addAll(outcome.notes());
                events.addAll(outcome.events());
            }
        } catch (RefusedException | StoreException | RuntimeException e) {
            restore(begun, author, e);
            throw e;
        }
        if (!proposal.files.isEmpty()) {
            notes.addAll(inquiries.awaitRoutes());
        }
        state.closedRoutesNote().ifPresent(notes::add);
        return new Applied(previewOf(proposal, notes), events);
    }

    private Proposal checked(Input file) throws ConfigException, RefusedException, StoreException {
        Proposal proposal = state.propose(file);
        if (!file.isAtSocket() && proposal.files.stream().anyMatch(FileEdit::namesPathOrUnit)) {
            throw new RefusedException("a directory, list file, socket or unit can be set only on the machine itself;"
                    + " run 'scrimp config apply' there, " + Installation.CURRENT.withAccess());
        }
        Verdict verdict = hasEdits(proposal) ? editor.check(changeSet(proposal)) : Verdict.HARMLESS;
        Risks.of(proposal, verdict, state.isBackend()).forEach(proposal::addRisk);
        if (state.needsListFiles()) {
            Risks.ofMissingLists(proposal).forEach(proposal::addRisk);
        }
        return proposal;
    }

    private static boolean hasEdits(Proposal proposal) {
        return !proposal.files.isEmpty() || !proposal.documents.isEmpty();
    }

    private static ChangeSet changeSet(Proposal proposal) {
        return new ChangeSet("", proposal.files, proposal.documents, ChangeSet.Scrutiny.VALID);
    }

    private static Preview previewOf(Proposal proposal, List<String> notes) {
        return new Preview(proposal.difference(), proposal.risks(), proposal.revision(), notes);
    }

    /** Returns empty if it is not known that a write is in effect. */
    private static Optional<Replication> awaited(CompletableFuture<Replication> write) {
        return TimeLimit.awaitOrElse(
                write.handle((saved, failure) -> Optional.ofNullable(saved)), TABLE_LIMIT, Optional.empty());
    }

    /** A disk that refuses this write has refused the one that it takes back, so it only has to take effect. */
    private void restore(Deque<TableEdit> edits, Author author, Exception failure) throws RefusedException {
        if (!edits.isEmpty()) {
            // The guards must outlast the files that are being taken back.
            inquiries.awaitRoutes();
        }
        List<String> left = new ArrayList<>();
        for (TableEdit edit : edits) {
            if (awaited(edit.takeBack().apply(author.name())).isEmpty()) {
                left.add(edit.name());
            }
        }
        if (!left.isEmpty()) {
            throw new RefusedException(failure.getMessage() + " (the change to the " + String.join(" and ", left)
                    + " could not be undone; a dry run shows what is left to apply)");
        }
    }
}
