package io.scrimplb.app.platform.process;

/** The version of the running program. */
public final class Version {
    private Version() {}

    /** Returns the version from the jar's manifest, or {@code development} if not running from a jar. */
    public static String current() {
        String fromManifest = Version.class.getPackage().getImplementationVersion();
        return fromManifest == null ? "development" : fromManifest;
    }
}
