package io.scrimplb.seed;

/**
 * Thrown if another member has changed the seed object since it was read. The caller should read, merge and write
 * again.
 */
public final class SeedConflictException extends SeedException {
    private static final long serialVersionUID = 1;

    public SeedConflictException(String message) {
        super(message);
    }
}
