package io.scrimplb.app.core.process;

public final class Version {
    private Version() {}

    /** The version in the jar's manifest; {@code development} outside a jar. */
    public static String current() {
        String fromManifest = Version.class.getPackage().getImplementationVersion();
        return fromManifest == null ? "development" : fromManifest;
    }
}
