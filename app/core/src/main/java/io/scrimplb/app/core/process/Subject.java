package io.scrimplb.app.core.process;

/**
 * What has a problem.
 *
 * @param kind such as {@code application} or {@code virtual IP}
 * @param name such as {@code blog}; empty if there is only one of this kind
 */
public record Subject(String kind, String name) {
    public static final String APPLICATION = "application";

    /** A file in {@code application-config-dir}. The name is that of an application that goes on with its last valid content, or empty. */
    public static final String APPLICATION_FILE = "application-config-dir";

    public boolean isApplication() {
        return kind.equals(APPLICATION);
    }

    public static Subject application(String name) {
        return new Subject(APPLICATION, name);
    }

    /** As the status shows it, such as {@code application blog}. */
    @Override
    public String toString() {
        return name.isEmpty() ? kind : kind + " " + name;
    }
}
