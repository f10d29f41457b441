package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.process.state.StateDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** File access for the embedded store. Files are always replaced atomically. Confined to the store's thread. */
interface StoreFiles {
    List<String> names() throws IOException;

    Optional<String> read(String name) throws IOException;

    /** Creates or replaces a file. It is on disk when this returns. */
    void write(String name, String text) throws IOException;

    void delete(String name) throws IOException;

    /**
     * Renames an unusable file so that it is not overwritten.
     *
     * @return the new location, for use in messages
     */
    String setAside(String name) throws IOException;

    /** Returns the location of the files, for use in messages. */
    String place();

    /** The files of the store in a directory that only this process writes. */
    record DirectoryFiles(StateDirectory directory) implements StoreFiles {
        @Override
        public List<String> names() throws IOException {
            return directory.names(".json");
        }

        @Override
        public Optional<String> read(String name) throws IOException {
            return directory.read(name);
        }

        @Override
        public void write(String name, String text) throws IOException {
            directory.write(name, text);
        }

        @Override
        public void delete(String name) throws IOException {
            directory.delete(name);
        }

        @Override
        public String setAside(String name) throws IOException {
            return directory.setAside(name).toString();
        }

        @Override
        public String place() {
            return directory.path().toString();
        }
    }
}
