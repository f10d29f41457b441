package io.scrimplb.seed;

/**
 * Thrown if the stored seed list cannot be parsed. Includes the list's version, such as an ETag, so that the caller can
 * overwrite the corrupt list.
 */
public final class SeedCorruptException extends SeedException {
    private static final long serialVersionUID = 1;
    private final transient SeedVersion version;

    public SeedCorruptException(String message, SeedVersion version) {
        super(message);
        this.version = version;
    }

    /** Returns the version of the corrupt object. */
    public SeedVersion version() {
        return version;
    }
}
