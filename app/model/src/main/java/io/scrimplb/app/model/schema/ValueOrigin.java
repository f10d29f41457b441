package io.scrimplb.app.model.schema;

/** Where a value was written. {@link Object#toString} describes the place to users. */
public sealed interface ValueOrigin {
    /** The value is the default. */
    ValueOrigin DEFAULT = new Default();

    /**
     * A place in a file.
     *
     * @param file as the user named it
     * @param line from 1; 0 for the file as a whole
     * @param column in characters, from 1
     */
    record InFile(String file, int line, int column) implements ValueOrigin {
        @Override
        public String toString() {
            // A line break in a file name must not create a line in the log.
            String name = QuotedText.printable(file);
            return line == 0 ? name : name + ":" + line + ":" + column;
        }
    }

    /** An environment variable. */
    record Environment(String name) implements ValueOrigin {
        /** Variables with this suffix name a file that contains the value. */
        public static final String FILE_SUFFIX = "_FILE";

        /** Whether the variable names a file that contains the value. */
        public boolean isFile() {
            return name.endsWith(FILE_SUFFIX);
        }

        @Override
        public String toString() {
            return "environment " + name;
        }
    }

    /** A command-line flag, with its dashes. */
    record Flag(String name) implements ValueOrigin {
        @Override
        public String toString() {
            return name;
        }
    }

    /**
     * A document of the shared configuration.
     *
     * @param key such as {@code applications/blog}
     */
    record Document(String key) implements ValueOrigin {
        @Override
        public String toString() {
            return key;
        }
    }

    /**
     * What a member announced.
     *
     * @param member its name
     */
    record Announced(String member) implements ValueOrigin {
        @Override
        public String toString() {
            return "defined on " + QuotedText.printable(member);
        }
    }

    /** A label of the container with this name. */
    record Container(String name) implements ValueOrigin {
        @Override
        public String toString() {
            return "container " + QuotedText.printable(name);
        }
    }

    /** See {@link #DEFAULT}. */
    record Default() implements ValueOrigin {
        @Override
        public String toString() {
            return "default";
        }
    }
}
