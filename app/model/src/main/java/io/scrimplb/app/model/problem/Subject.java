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
     * The kind of subject for problems in a file that defines applications. If an application in a broken file keeps
     * running on its last valid settings, the subject's name is that application's name. Otherwise the name is empty.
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
