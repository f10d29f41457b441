package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.PlaceEdit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The places that one edit changes. They change together, or not at all.
 *
 * @param subject the name of the application that the edit is about, or empty
 * @param isUndo whether the edit takes back an earlier one
 */
public record ChangeSet(
        String subject, List<FileEdit> files, List<DocumentEdit> documents, Scrutiny scrutiny, boolean isUndo) {

    /** How much an edit has to achieve in order to stay saved. */
    public enum Scrutiny {
        /** Its places must be valid. */
        VALID,
        /** This load balancer must also be able to serve its applications. A redirect may take the routes of a site. */
        SERVABLE,
        /** Their routes must also be free. */
        FREE,
        /** They must really be served afterwards. Removing an application also drops the definitions of absent machines. */
        SERVED
    }

    public ChangeSet(String subject, List<FileEdit> files, List<DocumentEdit> documents, Scrutiny scrutiny) {
        this(subject, files, documents, scrutiny, false);
    }

    public static ChangeSet of(FileEdit file, Scrutiny scrutiny) {
        return new ChangeSet(file.name(), List.of(file), List.of(), scrutiny);
    }

    public static ChangeSet of(DocumentEdit document, Scrutiny scrutiny) {
        boolean isOfApplication =
                document.isDefinition() || document.key().kind().equals(DocumentSchema.APPLICATIONS);
        return new ChangeSet(isOfApplication ? document.key().name() : "", List.of(), List.of(document), scrutiny);
    }

    /** Returns the edit of the file that defines the subject. */
    public Optional<FileEdit> file() {
        return files.stream().filter(file -> file.name().equals(subject)).findFirst();
    }

    /** Returns the keys of the document or file that defines an application before the edit, if the edit has that place. */
    Optional<JsonNode> definitionBefore(String name) {
        return definition(name, DocumentEdit::textBefore, FileEdit::before);
    }

    Optional<JsonNode> definitionAfter(String name) {
        return definition(name, DocumentEdit::textAfter, FileEdit::after);
    }

    private Optional<JsonNode> definition(
            String name,
            Function<DocumentEdit, Optional<String>> ofDocument,
            Function<FileEdit, ApplicationFile> ofFile) {
        return Stream.concat(
                        documents.stream()
                                .filter(edit ->
                                        edit.isDefinition() && edit.key().name().equals(name))
                                .flatMap(edit -> ofDocument.apply(edit).stream())
                                .map(DocumentContent::read),
                        files.stream()
                                .map(ofFile)
                                .filter(file -> !file.endpoints(name).isEmpty())
                                .flatMap(file -> file.keys(name).stream()))
                .findFirst();
    }

    /** Returns the places that get a new text or, for a document, at least a new revision. */
    List<PlaceEdit> writes() {
        return Stream.<PlaceEdit>concat(files.stream().filter(FileEdit::changesText), documents.stream())
                .toList();
    }

    /** Returns the names of the places, for the log. */
    public String places() {
        return Stream.<PlaceEdit>concat(files.stream(), documents.stream())
                .map(PlaceEdit::place)
                .collect(Collectors.joining(", "));
    }

    /** Returns whether the edit is one write that removes applications, and changes no other. */
    boolean isRemoval() {
        return writes().size() == 1
                && !removed().isEmpty()
                && files.stream().allMatch(file -> file.changed().isEmpty());
    }

    /** Returns the names of the applications that lose their file or document, and get no other. */
    List<String> removed() {
        Set<String> remaining = new HashSet<>();
        Set<String> removed = new TreeSet<>();
        for (FileEdit file : files) {
            removed.addAll(file.removed());
            file.after().applications().forEach(application -> remaining.add(application.name()));
        }
        documents.stream()
                .filter(DocumentEdit::isDefinition)
                .forEach(edit -> (edit.textAfter().isPresent() ? remaining : removed)
                        .add(edit.key().name()));
        removed.removeAll(remaining);
        return List.copyOf(removed);
    }
}
