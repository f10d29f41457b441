package io.scrimplb.app.hosting.edit;

import java.util.Optional;

/** Thrown if something stands in the way of an edit. The message explains the reason to the user. */
public final class RefusedException extends Exception {

    private static final long serialVersionUID = 1;

    public RefusedException(String message) {
        super(message);
    }

    static void throwIf(Optional<String> reason) throws RefusedException {
        if (reason.isPresent()) {
            throw new RefusedException(reason.get());
        }
    }
}
