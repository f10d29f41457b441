package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.platform.admin.AdminRequest;

/**
 * Who makes an edit, for its event and the history of its documents.
 *
 * @param comment the reason for the edit, which takes the place of the changed keys in its event; may be empty
 */
public record Author(String name, String comment) {

    public static Author of(AdminRequest request) {
        return new Author(
                request.caller().author(), request.parameter("comment").orElse(""));
    }
}
