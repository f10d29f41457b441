package io.scrimplb.app.model.application;

import java.util.List;

/**
 * The operator's word, given in the console, in a command or in the API, that some protection of an application is over.
 *
 * @param hashes those of the filters, or {@link #LOST}
 * @param millis when it was given. It does not end a filter of a later definition
 */
public record Ending(List<String> hashes, long millis) {

    /** In place of a hash, stands for every filter that the application's routes have lost, except the console's. */
    public static final String LOST = "*";

    public boolean isEmpty() {
        return hashes.isEmpty();
    }
}
