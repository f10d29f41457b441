package io.scrimplb.app.model.problem;

import io.scrimplb.io.UntrustedText;

/** The source of a configuration value. {@link Object#toString} describes the source for users. */
public sealed interface ValueOrigin {
    /** The origin of default values. */
    ValueOrigin DEFAULT = new Default();

    /**
     * A position in a file.
     *
     * @param file the file name as the user specified it
     * @param line the line number, starting at 1, or 0 for the file as a whole
     * @param column the column in characters, starting at 1
     */
    record InFile(String file, int line, int column) implements ValueOrigin {
        @Override
        public String toString() {
            // Sanitize the file name, so that a line break in it cannot forge a log entry.
            String name = UntrustedText.printable(file);
            return line == 0 ? name : name + ":" + line + ":" + column;
        }
    }

    /** An environment variable. */
    record Environment(String name) implements ValueOrigin {
        /** Variables with this suffix name a file that contains the value. */
        public static final String FILE_SUFFIX = "_FILE";

        /** Returns whether the variable names a file that contains the value. */
        public boolean isFile() {
            return name.endsWith(FILE_SUFFIX);
        }

        @Override
        public String toString() {
            return "environment " + name;
        }
    }

    /** A command-line flag. The name includes the leading dashes. */
    record Flag(String name) implements ValueOrigin {
        @Override
        public String toString() {
            return name;
        }
    }

    /**
     * A document of the shared configuration.
     *
     * @param key the document's key, such as {@code applications/blog}
     */
    record Document(String key) implements ValueOrigin {
        @Override
        public String toString() {
            return key;
        }
    }

    /**
     * A member's announcement.
     *
     * @param member the member's name
     */
    record Announced(String member) implements ValueOrigin {
        @Override
        public String toString() {
            return "defined on " + UntrustedText.printable(member);
        }
    }

    /** A label of the container with this name. */
    record Container(String name) implements ValueOrigin {
        @Override
        public String toString() {
            return "container " + UntrustedText.printable(name);
        }
    }

    /** See {@link #DEFAULT}. */
    record Default() implements ValueOrigin {
        @Override
        public String toString() {
            return "default";
        }
    }

    /** Another application, whose protection applies to this one too. */
    record Inherited(String application) implements ValueOrigin {
        @Override
        public String toString() {
            return "application " + application;
        }
    }
}
