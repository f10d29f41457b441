package io.scrimplb.app.core.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/**
 * The two directories in which the configuration files of applications are stored.
 *
 * @param common the usual directory, set by {@code application-config-dir}
 * @param own a private directory inside the state directory, for applications that cannot use the usual one
 */
public record ApplicationDirectories(Optional<ApplicationDirectory> common, Optional<ApplicationDirectory> own) {
    /** The name of the private directory. */
    public static final String PRIVATE_NAME = "apps.d";

    /** Returns the private directory of the process that owns {@code files}. */
    public static ApplicationDirectory privateDirectory(SavedStates files, BackendConfig backend) {
        return new ApplicationDirectory(
                files.path(PRIVATE_NAME), AllowedDirs.unrestricted(backend.allowedDirs()), backend.allowedUnits());
    }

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
     * Assigns a configuration file to the private directory if that fixes its validation errors. For example, only
     * applications defined there may serve files outside {@code allowed-dirs}. Nothing is written to disk.
     *
     * @return a copy with the new path, or else {@code file} itself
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
