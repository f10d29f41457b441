package io.scrimplb.app.model.problem;

/**
 * The object that a problem is about.
 *
 * @param kind the type of object, such as {@code application} or {@code virtual IP}
 * @param name the object's name, such as {@code blog}; empty if there is only one object of this kind
 */
public record Subject(String kind, String name) {
    public static final String APPLICATION = "application";

    /**
     * The {@code kind} of a subject that is an application's configuration file. Such a subject carries the
     * application's name only while the application still runs with its last valid settings.
     */
    public static final String APPLICATION_FILE = "application-config-dir";

    public boolean isApplication() {
        return kind.equals(APPLICATION);
    }

    public static Subject application(String name) {
        return new Subject(APPLICATION, name);
    }

    /** Returns the subject as shown in the status, such as {@code application blog}. */
    @Override
    public String toString() {
        return name.isEmpty() ? kind : kind + " " + name;
    }
}
