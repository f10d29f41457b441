package io.scrimplb.app.core.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/**
 * Decides in which directory the file of an application is kept.
 *
 * <p>A new application goes to {@code application-config-dir} if possible. It goes to a private directory inside the
 * process's state directory instead if {@code application-config-dir} is missing or read-only, or if the application
 * refers to a path outside {@code allowed-dirs}.
 *
 * @param common the {@code application-config-dir}
 * @param own the private directory; empty if the process has no state directory
 */
public record ApplicationDirectories(Optional<ApplicationDirectory> common, Optional<ApplicationDirectory> own) {
    /** The name of the private directory. */
    public static final String PRIVATE_NAME = "apps.d";

    /** Searches both directories with {@link ApplicationDirectory#find}. */
    public Optional<ApplicationFile> find(String name) {
        return common.flatMap(directory -> directory.find(name))
                .or(() -> own.flatMap(directory -> directory.find(name)));
    }

    /**
     * Builds the file for a new application, without writing it to disk. The caller must check the result for
     * validation errors.
     *
     * @throws IOException if there is no directory in which the file could be stored
     */
    public ApplicationFile create(ApplicationFlag flag, ObjectNode settings) throws IOException, UneditableException {
        ApplicationDirectory writable = common.filter(
                        directory -> Files.isDirectory(directory.path()) && Files.isWritable(directory.path()))
                .or(() -> own)
                .orElseThrow(() -> new IOException("this process has no state directory"));
        String name = ApplicationVersion.nameIn(flag.name());
        return privateIfNecessary(writable.create(name).with(flag, settings), name);
    }

    /**
     * Tries to make an invalid file valid by placing it in this process's private application directory, which has
     * fewer restrictions. For example, a file there may serve a path outside {@code allowed-dirs}. Nothing is written
     * to disk.
     *
     * @return the relocated file, or {@code file} itself if it is already valid or cannot be fixed in this way
     */
    public ApplicationFile privateIfNecessary(ApplicationFile file, String name) {
        if (file.errors().isEmpty() || own.isEmpty()) {
            return file;
        }
        ApplicationFile moved = own.get().create(name).withText(file.text());
        boolean fits = moved.isComplete()
                && moved.endpoints(name).size() == moved.applications().size();
        return fits && !moved.applications().isEmpty() ? moved : file;
    }
}
