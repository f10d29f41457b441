package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.PlaceEdit;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * What it takes to undo an edit.
 *
 * @param removed whether the edit has left its application without a file and a defining document
 * @param places in the order in which they were written
 * @param unfinished whether the edit was still writing
 */
record UndoRecord(
        String id,
        String application,
        boolean removed,
        @JsonProperty(required = true) List<Place> places,
        boolean unfinished) {

    /**
     * @param name see {@link PlaceEdit#place}
     * @param before the former text, or empty if the place did not exist
     * @param after the {@link #hash} of the text that the edit has left
     */
    record Place(String name, Optional<String> before, String after) {

        static Place of(PlaceEdit edit) {
            Optional<String> saved = edit instanceof DocumentEdit
                    ? edit.textAfter().map(text -> DocumentContent.read(text).toString())
                    : edit.textAfter();
            return new Place(edit.place(), edit.textBefore(), hash(saved));
        }

        static String hash(Optional<String> text) {
            return UUID.nameUUIDFromBytes(text.orElse("").getBytes(StandardCharsets.UTF_8))
                    .toString();
        }

        Optional<DocumentKey> document() {
            return name.contains("/") ? Optional.of(DocumentKey.parse(name)) : Optional.empty();
        }
    }

    /** @param writes the writes that are about to begin */
    static UndoRecord begin(ChangeSet edit, List<PlaceEdit> writes) {
        return new UndoRecord(
                UUID.randomUUID().toString().replace("-", ""),
                edit.subject(),
                edit.removed().contains(edit.subject()),
                writes.stream().map(Place::of).toList(),
                true);
    }

    /** @param further the places that have changed as a consequence */
    UndoRecord finished(List<Place> further) {
        return new UndoRecord(
                id,
                application,
                removed,
                Stream.concat(places.stream(), further.stream()).toList(),
                false);
    }

    boolean hasFile() {
        return places.stream().anyMatch(place -> place.document().isEmpty());
    }
}
