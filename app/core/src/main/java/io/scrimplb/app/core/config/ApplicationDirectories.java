package io.scrimplb.app.core.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/**
 * Chooses the directory for an application's configuration file.
 *
 * <p>New files normally go to {@code application-config-dir}. If that directory is missing or read-only, they go to a
 * private directory under the state directory. Files in the private directory are exempt from the {@code allowed-dirs}
 * restriction, so a file also goes there if it needs that exemption.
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
     * Chooses the private application directory for a file that fails validation where it is but would pass there. That
     * directory has fewer restrictions; for example, {@code allowed-dirs} does not apply. Nothing is written to disk.
     *
     * @return a copy of {@code file} with a path in the private directory, or {@code file} itself if that is
     *     unnecessary or would not help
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
