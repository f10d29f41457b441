package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.announce.Announcer;
import io.scrimplb.app.hosting.announce.ApplicationFiles;
import io.scrimplb.app.hosting.announce.TargetHosts;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.LocalTargetSchema;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Finds the files that define this process's applications, and prepares edits of them. Thread-safe; writes nothing. */
public final class FileDrafts {

    /**
     * An application defined in this process.
     *
     * @param editable whether the definition comes from an application file; see {@link #file}
     */
    public record Defined(List<Application> endpoints, ValueOrigin origin, boolean editable) {}

    private final ApplicationFiles files;
    private final Announcer announcer;
    private final TargetHosts hosts;

    public FileDrafts(ApplicationFiles files, Announcer announcer, TargetHosts hosts) {
        this.files = files;
        this.announcer = announcer;
        this.hosts = hosts;
    }

    public TargetHosts hosts() {
        return hosts;
    }

    /** Returns the applications of this process, by name. Reads no file. */
    public SortedMap<String, Defined> defined() {
        SortedMap<String, Defined> all = new TreeMap<>();
        announcer
                .defined()
                .forEach((name, endpoints) -> announcer
                        .origin(name)
                        .ifPresent(
                                origin -> all.put(name, new Defined(endpoints, origin, files.defines(name, origin)))));
        return all;
    }

    /**
     * Returns the application file that defines an application, even if the file is currently invalid. Returns empty if
     * this process has no such application.
     *
     * @throws RefusedException if the application exists but is defined elsewhere, such as in the main configuration
     *     file
     */
    public Optional<ApplicationFile> file(String name) throws RefusedException {
        RefusedException.throwIf(announcer
                .origin(name)
                .filter(origin -> !files.defines(name, origin))
                .map(FileDrafts::whereToChange));
        return files.find(name);
    }

    /**
     * Returns an application's file for editing through the API. An invalid file could contain secrets, so it is
     * available only through the admin Unix socket.
     *
     * @param atSocket whether the client is connected through the Unix socket
     */
    public Optional<ApplicationFile> fileToEdit(String name, boolean atSocket) throws RefusedException {
        Optional<ApplicationFile> found = file(name);
        ApplicationFile invalid =
                found.filter(file -> file.endpoints(name).isEmpty()).orElse(null);
        if (invalid != null && !atSocket) {
            throw new RefusedException(invalid.path()
                    + " contains an error; to correct the file, run this on the application's machine: scrimp edit "
                    + QuotedText.forShell(name));
        }
        if (invalid != null && invalid.text().isEmpty()) {
            throw new RefusedException(invalid.path() + " is empty or cannot be read; correct or delete it yourself");
        }
        return found;
    }

    private static String whereToChange(ValueOrigin origin) {
        if (origin instanceof ValueOrigin.Container) {
            return "it is defined by the labels of " + origin + "; change the labels, or delete the containers";
        }
        if (origin instanceof ValueOrigin.InFile) {
            return "it is defined in " + origin + "; change it there, and run: scrimp reload";
        }
        return "it is defined by " + origin + "; change that definition and restart Scrimp LB";
    }

    /**
     * Prepares a change that creates an application or sets the given keys of an existing one.
     *
     * @param settings see {@link ApplicationFile#with}
     * @throws IllegalArgumentException if the result is invalid; the message has one line per error
     */
    public FileEdit plan(ApplicationFlag flag, ObjectNode settings) throws RefusedException {
        String name = ApplicationVersion.nameIn(flag.name());
        Optional<ApplicationFile> present = file(name);
        boolean setsTarget = !flag.target().isEmpty() || settings.hasNonNull(LocalTargetSchema.ADDRESS.name());
        try {
            ApplicationFile start = present.isEmpty() ? files.create(name) : valid(present.get(), name);
            // The file is new or was valid, so any path outside allowed-dirs comes from the caller.
            ApplicationFile after = start.with(flag, settings).withMissingDirsAllowed();
            FileEdit change = checked(new FileEdit(name, present.orElseGet(after::deleted), after, setsTarget));
            return present.isEmpty() || setsTarget ? withContainer(change) : change;
        } catch (IOException e) {
            throw new RefusedException(IoErrorText.text(e));
        } catch (UneditableException e) {
            throw uneditable(name, e);
        }
    }

    /** Replaces a host name by the container that it stands for, because the engine reports changes sooner than a lookup. */
    private FileEdit withContainer(FileEdit change) throws UneditableException {
        List<Application> endpoints = change.after().endpoints(change.name());
        Optional<String> container = endpoints.size() == 1 ? hosts.containerOf(endpoints.get(0)) : Optional.empty();
        if (container.isEmpty()) {
            return change;
        }
        Application typed = endpoints.get(0);
        ApplicationFile after = change.after()
                .with(
                        ApplicationFlag.parseChange(change.name() + "=" + typed.applicationPort()),
                        Json.object().put("container", container.get()))
                .withMissingDirsAllowed();
        String note = change.name() + " follows the container " + container.get() + " instead of the host name "
                + typed.host() + ", so requests wait while it is re-created";
        return checked(
                new FileEdit(change.name(), change.before(), after, change.setsTarget(), List.of(note), Consent.NONE));
    }

    /**
     * Prepares a change that replaces the text of an application's file.
     *
     * @throws IllegalArgumentException if the text is invalid; the message has one line per error
     */
    public FileEdit plan(String name, ApplicationFile before, String text) {
        ApplicationFile after = before.withText(text);
        // An invalid file may hold paths that a less trusted user has written, and those must not become allowed.
        FileEdit change = checked(
                new FileEdit(name, before, before.errors().isEmpty() ? after.withMissingDirsAllowed() : after, false));
        refuse(change.after().missingPages());
        return change;
    }

    /** Like {@link #file}, but does not care whether the application is also defined elsewhere. */
    public Optional<ApplicationFile> savedFile(String name) {
        return files.find(name);
    }

    /** Returns the file with the given name as it is on disk, which has no text if it does not exist. */
    public ApplicationFile fileNamed(String fileName) throws RefusedException {
        try {
            return files.named(fileName);
        } catch (IOException e) {
            throw new RefusedException(IoErrorText.text(e));
        }
    }

    /** Prepares the removal of an application from its file. */
    public FileEdit planRemoval(String name, ApplicationFile file) throws RefusedException {
        try {
            return new FileEdit(name, file, valid(file, name).without(name), false);
        } catch (UneditableException e) {
            throw uneditable(name, e);
        }
    }

    private static ApplicationFile valid(ApplicationFile file, String name) throws RefusedException {
        if (file.endpoints(name).isEmpty()) {
            throw new RefusedException(
                    file.path() + " contains an error; delete the file, or correct it with: scrimp edit "
                            + QuotedText.forShell(name));
        }
        return file;
    }

    private static RefusedException uneditable(String name, UneditableException cause) {
        return new RefusedException("the application's file cannot be changed automatically, because "
                + cause.getMessage() + "; make the change yourself with: scrimp edit " + QuotedText.forShell(name));
    }

    /** @throws IllegalArgumentException with one line per error, if there is any */
    static void refuse(List<Problem> errors) {
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(
                    errors.stream().map(Problem::toString).collect(Collectors.joining("\n")));
        }
    }

    private static FileEdit checked(FileEdit change) {
        refuse(change.after().errors());
        // A page that was already missing must not keep the user from setting a password, for example.
        if (change.before().missingPages().isEmpty()) {
            refuse(change.after().missingPages());
        }
        for (Application former : change.before().applications()) {
            if (change.after().endpoints(former.name()).isEmpty()) {
                throw new IllegalArgumentException("the file would no longer define " + former.name()
                        + "; an application cannot be renamed or removed by editing, so keep that name in the"
                        + " file. To remove the application, use 'scrimp remove'");
            }
        }
        if (change.after().applications().isEmpty()) {
            throw new IllegalArgumentException("the file would define no application");
        }
        return change;
    }
}
