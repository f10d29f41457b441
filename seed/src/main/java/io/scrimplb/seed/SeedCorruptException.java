package io.scrimplb.seed;

/**
 * Thrown if the stored seed list cannot be parsed. The exception carries the stored object's version, such as its ETag,
 * which a conditional write needs in order to replace the object.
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
