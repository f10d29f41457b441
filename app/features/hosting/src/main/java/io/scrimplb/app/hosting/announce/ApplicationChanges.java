package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.deploy.Deploys;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.local.server.HiddenHomes;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code scrimp add}, {@code edit}, {@code remove} and {@code reopen}. Thread-safe; methods
 * may block for several seconds.
 *
 * <p>First, a load balancer checks the change for conflicts with applications on other machines. Then this class
 * announces the change and waits until the application is being served.
 */
public final class ApplicationChanges implements MembershipEvents {
    /**
     * The timeout for an inquiry to the load balancers, including retries. It gives a newly started backend enough time
     * to join the cluster.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /**
     * The delay before asking the load balancers about an application again.
     */
    private static final Backoff ASK_AGAIN = Backoff.ofMillis(50, 1_000);

    private static final String NO_ANSWER = "no load balancer is responding; run 'scrimp doctor' to find the cause";

    /** Thrown when a change is rejected. The message explains the reason to the user. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * An unsaved change to an application file.
     *
     * @param name the application name given by the user. The file may also define other applications
     * @param before the current file, which is empty for a new application
     * @param after the file to write
     * @param setsTarget whether the user specified where requests should go, such as a port. If so, this overrides any
     *     destination set earlier by {@code scrimp deploy}
     * @param notes one line for each way in which the file differs from what the user typed
     * @param consent which protection of the named application the change ends
     */
    public record Change(
            String name,
            ApplicationFile before,
            ApplicationFile after,
            boolean setsTarget,
            List<String> notes,
            Consent consent) {
        Change(String name, ApplicationFile before, ApplicationFile after, boolean setsTarget) {
            this(name, before, after, setsTarget, List.of(), Consent.NONE);
        }

        public Change with(Consent given) {
            return new Change(name, before, after, setsTarget, notes, given);
        }

        /** Returns the change that takes this one back, with the protection that it has added. */
        Change reversed() {
            return new Change(name, after, before, false).with(Consent.REMOVED);
        }

        Ending ending() {
            List<Application> former = before.endpoints(name);
            List<Application> next = after.endpoints(name);
            long millis = former.stream()
                    .mapToLong(old -> old.origin().timeMillis())
                    .reduce(System.currentTimeMillis(), Math::max);
            // Removing an application ends nothing.
            return (next.isEmpty() ? Consent.NONE : consent).toEnding(settingsOf(former), settingsOf(next), millis);
        }

        private static SettingsLayer settingsOf(List<Application> endpoints) {
            return endpoints.isEmpty()
                    ? SettingsLayer.NONE
                    : endpoints.get(0).options().settings();
        }

        /** Returns the applications of the new file, as the load balancers will see them. */
        List<Application> announced() {
            return after.applications().stream().map(this::withEnding).toList();
        }

        private Application withEnding(Application application) {
            return application.name().equals(name) ? application.withEnding(ending()) : application;
        }

        /** Returns the applications that either version of the file defines, beginning with the named one. */
        public List<String> names() {
            Stream<String> defined = Stream.concat(before.applications().stream(), after.applications().stream())
                    .map(Application::name);
            return Stream.concat(Stream.of(name), defined).distinct().toList();
        }

        /** Returns the first endpoint of each new or modified application. */
        List<Application> changed() {
            return after.applications().stream()
                    .map(Application::name)
                    .distinct()
                    .filter(applicationName -> !Application.haveSameContent(
                            after.endpoints(applicationName), before.endpoints(applicationName)))
                    .map(applicationName ->
                            withEnding(after.endpoints(applicationName).get(0)))
                    .toList();
        }

        /**
         * Returns the directories and Unix sockets that this change starts serving, or serves with different options.
         */
        List<LocalTarget> newLocalTargets() {
            return after.applications().stream()
                    .filter(application -> before.endpoints(application.name()).stream()
                            .noneMatch(old -> old.local().equals(application.local())))
                    .flatMap(application -> application.local().stream())
                    .toList();
        }

        /** Returns whether this change gives an application a new directory, list file, socket or systemd unit. */
        public boolean namesPathOrUnit() {
            return !newLocalTargets().isEmpty()
                    || !newListFiles().isEmpty()
                    || after.applications().stream()
                            .anyMatch(application -> unit(application).isPresent()
                                    && before.endpoints(application.name()).stream()
                                            .noneMatch(old -> unit(old).equals(unit(application))));
        }

        /** Returns the endpoints whose target the user has just named, in whatever way. */
        Stream<Application> newTargets() {
            return after.applications().stream()
                    .filter(endpoint -> (setsTarget && endpoint.name().equals(name))
                            || before.endpoints(endpoint.name()).stream()
                                    .noneMatch(old -> old.endpointName().equals(endpoint.endpointName())));
        }

        List<String> newListFiles() {
            List<String> known = listFiles(before);
            return listFiles(after).stream()
                    .filter(file -> !known.contains(file))
                    .toList();
        }

        private static List<String> listFiles(ApplicationFile file) {
            return file.applications().stream()
                    .flatMap(application -> application.listFiles().stream())
                    .toList();
        }

        private static Optional<String> unit(Application application) {
            return application.sleep().flatMap(SleepConfig::unit);
        }

        /** Returns the application's previous target and routes, or empty if they are unchanged. */
        public Optional<String> replaces() {
            Optional<ApplicationFlag> next =
                    after.endpoints(name).stream().findFirst().map(ApplicationFlag::of);
            return before.endpoints(name).stream()
                    .findFirst()
                    .map(ApplicationFlag::of)
                    .filter(former -> !next.equals(Optional.of(former)))
                    .map(ApplicationFlag::text);
        }
    }

    /**
     * An application defined in this process.
     *
     * @param editable whether the definition comes from an application file; see {@link #file}
     */
    public record Defined(List<Application> endpoints, ValueOrigin origin, boolean editable) {}

    private final ApplicationFiles files;
    private final Optional<Path> state;
    private final Announcer announcer;
    private final Deploys deploys;
    private final Optional<ContainerWatcher> containers;
    private final TargetHosts hosts;
    private final Supplier<Optional<Membership>> cluster;
    private final BlockingQueue<Placement> answers = new ArrayBlockingQueue<>(16);
    private volatile BiConsumer<List<Application>, List<Application>> editListener = (before, after) -> {};
    private long lastNumber;

    /** The names of the load balancers that got the last inquiry. Any of them may have answered. */
    private final Set<String> lastAsked = new TreeSet<>();

    ApplicationChanges(
            ApplicationFiles files,
            Optional<Path> state,
            Announcer announcer,
            Deploys deploys,
            Optional<ContainerWatcher> containers,
            Supplier<Optional<Membership>> cluster) {
        this.files = files;
        this.state = state;
        this.announcer = announcer;
        this.deploys = deploys;
        this.containers = containers;
        this.hosts = new TargetHosts(containers);
        this.cluster = cluster;
    }

    /** @param listener receives the definitions of a file and those that are about to replace them; must not block */
    public void onEdit(BiConsumer<List<Application>, List<Application>> listener) {
        editListener = listener;
    }

    public TargetHosts hosts() {
        return hosts;
    }

    @Override
    public void placed(Placement placement) {
        var unused = answers.offer(placement);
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
        Optional<ValueOrigin> elsewhere = announcer.origin(name).filter(origin -> !files.defines(name, origin));
        if (elsewhere.isPresent()) {
            throw new RefusedException(whereToChange(elsewhere.get()));
        }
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
     * Prepares a change that creates an application or updates the specified parts of an existing application.
     *
     * @param settings see {@link ApplicationFile#with}
     * @throws IllegalArgumentException if the result is invalid; the message has one line per error
     */
    public synchronized Change plan(ApplicationFlag flag, ObjectNode settings, Consent consent)
            throws RefusedException {
        Change typed = plan(flag, settings).with(consent);
        String key = SettingsSchema.PUBLIC.name();
        Application edited = typed.after().endpoints(typed.name()).get(0);
        List<Restriction> had = typed.before().endpoints(typed.name()).stream()
                .limit(1)
                .flatMap(old -> Restriction.in(old).stream())
                .toList();
        List<Restriction> has = Restriction.in(edited);
        boolean saysPublic = SettingsSchema.saysPublic(edited.options().settings());
        // On a path or without domains, the key would keep out the protection that the site gets later.
        boolean isSite = !edited.domains().isEmpty() && edited.paths().contains("/");
        boolean opens = isSite && consent != Consent.NONE && !saysPublic && !had.isEmpty() && has.isEmpty();
        boolean protects = saysPublic && !had.containsAll(has);
        if (settings.has(key) || !(opens || protects)) {
            return typed;
        }
        // The key also keeps an application from inheriting, which the user has asked neither to begin nor to end.
        if (!ask(Inquiry.Question.ADDING, typed.withEnding(edited)).notes().isEmpty()) {
            return typed;
        }
        ObjectNode completed = settings.deepCopy().set(key, opens ? BooleanNode.TRUE : NullNode.getInstance());
        return plan(flag, completed).with(consent);
    }

    /** Prepares a change that sets exactly the given keys, and ends no protection. */
    Change plan(ApplicationFlag flag, ObjectNode settings) throws RefusedException {
        String name = ApplicationVersion.nameIn(flag.name());
        Optional<ApplicationFile> present = file(name);
        boolean setsTarget = !flag.target().isEmpty();
        try {
            if (present.isEmpty()) {
                ApplicationFile created =
                        files.create(name).with(flag, settings).withMissingDirsAllowed();
                return withContainer(checked(new Change(name, created.deleted(), created, setsTarget)));
            }
            ApplicationFile before = valid(present.get(), name);
            // The file was valid, so any path outside allowed-dirs comes from the caller.
            Change change =
                    checked(new Change(name, before, before.with(flag, settings).withMissingDirsAllowed(), setsTarget));
            return setsTarget ? withContainer(change) : change;
        } catch (IOException e) {
            throw new RefusedException(IoErrorText.text(e));
        } catch (UneditableException e) {
            throw uneditable(name, e);
        }
    }

    /** Replaces a host name by the container that it stands for, because the engine reports changes sooner than a lookup. */
    private Change withContainer(Change change) throws UneditableException {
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
                new Change(change.name(), change.before(), after, change.setsTarget(), List.of(note), Consent.NONE));
    }

    /**
     * Prepares a change that replaces the text of an application's file.
     *
     * @throws IllegalArgumentException if the text is invalid; the message has one line per error
     */
    public Change plan(String name, ApplicationFile before, String text) {
        ApplicationFile after = before.withText(text);
        // An invalid file may hold paths that a less trusted user has written, and those must not become allowed.
        Change change = checked(
                new Change(name, before, before.errors().isEmpty() ? after.withMissingDirsAllowed() : after, false));
        refuse(change.after().missingPages());
        return change;
    }

    /**
     * Returns what has happened to an application's file, or empty if its text is the same.
     *
     * @param before the result of {@link #savedFile} at the earlier time
     */
    public Optional<Change> since(String name, Optional<ApplicationFile> before) {
        return before.map(file -> new Change(name, file, file.reread(), false))
                .or(() -> savedFile(name).map(created -> new Change(name, created.deleted(), created, false)))
                .filter(change -> !change.before().text().equals(change.after().text()));
    }

    /** Like {@link #file}, but does not care whether the application is also defined elsewhere. */
    public Optional<ApplicationFile> savedFile(String name) {
        return files.find(name);
    }

    ApplicationFile fileNamed(String fileName) throws RefusedException {
        try {
            return files.named(fileName);
        } catch (IOException e) {
            throw new RefusedException(IoErrorText.text(e));
        }
    }

    /**
     * Prepares the return of a file to an earlier text. Unlike an edit, that may remove applications, but it does not
     * extend {@code allowed-dirs}.
     *
     * @param text empty if the file did not exist
     */
    Change planReturn(String name, ApplicationFile present, String text) throws RefusedException {
        ApplicationFile earlier = text.isEmpty() ? present.deleted() : present.withText(text);
        if (!earlier.errors().isEmpty()) {
            throw new RefusedException(
                    "the earlier file is no longer valid: " + earlier.errors().get(0));
        }
        return new Change(name, present, earlier, false).with(Consent.REMOVED);
    }

    /**
     * Like {@link #apply}, for a change from {@link #planReturn}.
     *
     * @return one-line notes about the applications that it removes
     */
    synchronized List<String> applyReturn(Change change) throws RefusedException {
        if (change.after().applications().isEmpty()) {
            save(change.after(), change.name());
        } else {
            var unused = apply(change);
        }
        List<String> notes = new ArrayList<>();
        for (String name : change.names()) {
            if (change.after().endpoints(name).isEmpty()) {
                notes.addAll(finishRemoval(name));
            }
        }
        return notes;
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

    private static void refuse(List<Problem> errors) {
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(
                    errors.stream().map(Problem::toString).collect(Collectors.joining("\n")));
        }
    }

    private static Change checked(Change change) {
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

    /** Checks that a change is allowed and that its routes are free. */
    public synchronized void check(Change change) throws RefusedException {
        if (change.setsTarget() && deploys.deploying().contains(change.name())) {
            throw new RefusedException("a deploy of " + change.name() + " is running; wait until it has finished");
        }
        for (LocalTarget target : change.newLocalTargets()) {
            Optional<String> fault = fault(target);
            if (fault.isPresent()) {
                throw new RefusedException(fault.get());
            }
        }
        for (Application application : change.changed()) {
            Optional<ApplicationFile> home = file(application.name());
            if (home.isPresent() && !home.get().path().equals(change.before().path())) {
                throw new RefusedException(application.name() + " is already defined in "
                        + home.get().path());
            }
            var unused = ask(Inquiry.Question.ADDING, application);
        }
        checkTargets(change);
    }

    /** Refuses the new targets and list files that cannot work on this machine. */
    static void checkTargets(Change change) throws RefusedException {
        Optional<String> refusal = change.newTargets()
                .flatMap(target -> EndpointProblems.refusalInContainer(target).stream())
                .findFirst();
        if (refusal.isPresent()) {
            throw new RefusedException(refusal.get());
        }
        for (String named : change.newListFiles()) {
            Path file = PathText.parse(named);
            if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                throw new RefusedException(UntrustedText.printable(named)
                        + " is not a file that the running process can read; create the list, or correct its path");
            }
        }
    }

    /**
     * Saves a change and waits until a load balancer serves the application. Restores the previous file if that fails.
     * Call {@link #check} first.
     *
     * @return where the named application is served
     */
    public synchronized Placement apply(Change change) throws RefusedException {
        List<Path> paths = change.namesPathOrUnit() ? change.after().missingAllowedDirs() : List.of();
        try {
            return saveAndAwait(
                    change,
                    Stream.concat(change.notes().stream(), files.allow(paths).stream())
                            .toList());
        } catch (IOException e) {
            throw new RefusedException("allowed-dirs cannot be extended: " + IoErrorText.text(e));
        } catch (RefusedException e) {
            files.disallow(paths);
            throw e;
        }
    }

    private Placement saveAndAwait(Change change, List<String> notes) throws RefusedException {
        boolean changes = !change.after().text().equals(change.before().text());
        boolean wasOutdated = changes
                && !change.before().text().isEmpty()
                && checkRewriting(change.announced()).isPresent();
        List<NewGuards> newlyGuarded = new ArrayList<>();
        for (Application application : change.changed()) {
            newlyGuarded.addAll(newGuards(application));
        }
        announceEnding(change);
        if (changes) {
            save(change.after(), change.name());
        }
        try {
            Application named = change.after().endpoints(change.name()).stream()
                    .findFirst()
                    .orElse(change.after().applications().get(0));
            for (Application other : change.changed()) {
                if (!other.name().equals(named.name())) {
                    var unused = ask(Inquiry.Question.SERVING, other);
                }
            }
            Placement served = ask(Inquiry.Question.SERVING, named);
            // If the user sets a new port or other target, discard the one set by an earlier "scrimp deploy". Do this
            // last, because it cannot be undone.
            List<String> ofDeploy = change.setsTarget()
                    ? deploys.returnToDefinition(named.name()).join()
                    : List.of();
            return withNotes(
                    ofDeploy.isEmpty() ? served : ask(Inquiry.Question.SERVING, named),
                    named.name(),
                    Stream.concat(notes.stream(), ofDeploy.stream()).toList());
        } catch (RefusedException e) {
            if (wasOutdated) {
                throw notUndone(e);
            }
            if (changes) {
                announceEnding(change.reversed());
                save(change.before(), change.name());
                reopenAfterRefusal(newlyGuarded, e);
            }
            throw e;
        }
    }

    /** Call this before the file is saved. The ending leaves a filter alone for as long as the file has it. */
    void announceEnding(Change change) {
        Ending ending = change.ending();
        if (!ending.isEmpty()) {
            files.addEnding(change.name(), ending);
        }
    }

    /**
     * Refuses to save a file or document if its new time alone would end a guard.
     *
     * @param content all applications that it will define, whether or not they change
     * @return advice for the user if the present content is held back by a guard, and so must not be written back
     */
    Optional<String> checkRewriting(List<Application> content) throws RefusedException {
        Optional<String> advice = Optional.empty();
        for (Application application : content) {
            List<String> notes = ask(Inquiry.Question.REWRITING, application).notes();
            if (!notes.isEmpty()) {
                advice = Optional.of(String.join(" ", notes));
            }
        }
        return advice;
    }

    static RefusedException notUndone(RefusedException refusal) {
        return new RefusedException(
                refusal.getMessage() + " (the change stays saved, because undoing it would remove the protection)");
    }

    /** The guards that a definition is about to create; see {@link Inquiry.Question#UNDOING}. */
    record NewGuards(Application definition, String token) {}

    /** Call this before the definition is saved. */
    List<NewGuards> newGuards(Application definition) throws RefusedException {
        return ask(Inquiry.Question.ADDING, definition).urls().stream()
                .map(token -> new NewGuards(definition, token))
                .toList();
    }

    /**
     * Ends the guards that a change has created before it was refused and undone.
     *
     * @throws RefusedException if a route stays closed; the message begins with that of {@code refusal}
     */
    synchronized void reopenAfterRefusal(List<NewGuards> created, RefusedException refusal) throws RefusedException {
        try {
            for (NewGuards guards : created) {
                var unused = askEach(Inquiry.Question.UNDOING, guards.token(), encode(guards.definition()));
            }
        } catch (RefusedException e) {
            throw new RefusedException(
                    refusal.getMessage()
                            + " (the change was undone, but may have left a closed route; see 'scrimp status' on a load balancer)");
        }
    }

    void save(ApplicationFile file, String name) throws RefusedException {
        List<Application> before =
                files.find(name).map(ApplicationFile::applications).orElse(List.of());
        editListener.accept(before, file.applications());
        try {
            files.save(file, name);
        } catch (IOException e) {
            editListener.accept(file.applications(), before);
            throw new RefusedException("the running process cannot change " + file.path() + " (" + IoErrorText.text(e)
                    + "); change the file yourself");
        }
    }

    private Optional<String> fault(LocalTarget target) {
        Path path = target instanceof LocalTarget.Directory directory
                ? directory.dir()
                : ((LocalTarget.UnixSocket) target).path();
        boolean usable = Files.isDirectory(path)
                ? Files.isExecutable(path)
                : Files.isRegularFile(path) && Files.isReadable(path);
        if (target instanceof LocalTarget.Directory && !usable) {
            return Optional.of(target.label() + " is not a directory or file that the running process can open; "
                    + (HiddenHomes.contain(path)
                            ? "this service cannot see home directories, so move the directory elsewhere,"
                                    + " such as to /srv"
                            : Installation.CURRENT.directoryAdvice(path)));
        }
        return exposure(path);
    }

    /**
     * Returns an error message if serving {@code path} would expose the state directory, which contains the secret, the
     * keys and the command socket.
     */
    public Optional<String> exposure(Path path) {
        return state.filter(own -> AllowedDirs.of(List.of(own)).contains(path)
                        || AllowedDirs.of(List.of(path)).contains(own))
                .map(own ->
                        "serving " + path + " would expose the state directory " + own + "; choose another directory");
    }

    private Placement withNotes(Placement served, String name, List<String> further) {
        List<String> notes = new ArrayList<>(served.notes());
        notes.addAll(further);
        announcer.awaitProbe();

        announcer.drains().reports().drainReminder(name).ifPresent(notes::add);
        return new Placement(served.number(), served.state(), served.urls(), notes, served.localHttps());
    }

    /** Asks a load balancer whether clients can use an application. The notes say what is wrong or was not verified. */
    public synchronized Placement examine(String name) throws RefusedException {
        List<String> faults =
                announcer.unusableTargets(name).stream().map(Problem::details).toList();
        Placement answer = ask(new Inquiry(++lastNumber, Inquiry.Question.CHECKING, name, ""));
        // A load balancer cannot test what is behind a tunnel or a socket.
        return faults.isEmpty() || answer.state() == Placement.State.FAULTY
                ? answer
                : new Placement(answer.number(), Placement.State.FAULTY, List.of(), faults);
    }

    synchronized Placement ask(Inquiry.Question question, Application definition) throws RefusedException {
        try {
            return ask(new Inquiry(++lastNumber, question, definition.name(), encode(definition)));
        } catch (RefusedException e) {
            boolean isEarlierBuild =
                    String.valueOf(e.getMessage()).contains(SettingsSchema.PUBLIC.name() + ": unknown");
            throw isEarlierBuild
                    ? new RefusedException(RegistryProblem.ADD_NEEDS_UPGRADE
                            .of(arg("balancer", String.join(" or ", lastAsked)))
                            .details())
                    : e;
        }
    }

    private String encode(Application definition) {
        return AnnouncementCodec.encode(new Announcement(0, null, List.of(inquired(definition))))
                .text();
    }

    private Application inquired(Application definition) {
        if (containers.filter(watcher -> watcher.isDown(definition)).isPresent()) {
            return definition.withPort(Application.NO_PORT);
        }
        // The load balancer checks an inquiry only for conflicts between routes and listening ports, so a dummy
        // endpoint address will do. The real one may not be known yet, for example if its host name has not been
        // resolved.

        return definition.endpoint() == null && Objects.equals(definition.listenPort(), definition.applicationPort())
                ? definition
                : definition.at(1, null);
    }

    /** Repeats an inquiry until it is answered or times out. A {@code SERVING} inquiry also waits for the routes. */
    private Placement ask(Inquiry inquiry) throws RefusedException {
        TimeLimit limit = new TimeLimit(PATIENCE);
        boolean answered = false;
        answers.clear();
        for (int round = 1; !limit.isOver(); round++) {
            inquire(inquiry, round);
            long next = System.nanoTime() + ASK_AGAIN.after(round).toNanos();
            for (Placement answer = poll(next); answer != null; answer = poll(next)) {
                if (answer.number() != inquiry.number()) {
                    continue;
                }
                if (answer.state() == Placement.State.REFUSED) {
                    throw new RefusedException(String.join(" ", answer.notes()));
                }
                if (answer.state() != Placement.State.FREE || inquiry.question() != Inquiry.Question.SERVING) {
                    return answer;
                }
                answered = true;
            }
        }
        throw new RefusedException(
                answered
                        ? "the load balancer does not serve it: "
                                + announcer.problems(inquiry.subject()).stream()
                                        .findFirst()
                                        .orElse("check 'scrimp status' for the reason")
                        : NO_ANSWER);
    }

    /**
     * Sends an inquiry to one load balancer. If this process is a load balancer, it asks itself.
     *
     * @param round the attempt number, which a backend uses to rotate through the load balancers
     */
    private void inquire(Inquiry inquiry, int round) {
        cluster.get().ifPresent(joined -> {
            ClusterView view = joined.view();
            List<Member> asked = view.self().role() == Role.LOAD_BALANCER ? List.of(view.self()) : view.loadBalancers();
            if (!asked.isEmpty()) {
                Member balancer = asked.get(round % asked.size());
                if (round == 1) {
                    lastAsked.clear();
                }
                lastAsked.add(balancer.name());
                joined.inquire(balancer.id(), inquiry);
            }
        });
    }

    private @Nullable Placement poll(long untilNanos) throws RefusedException {
        try {
            return answers.poll(untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RefusedException("this process is shutting down");
        }
    }

    /**
     * Removes an application from its file, or else makes the load balancers drop its absent definitions. Routes that were
     * protected stay closed.
     *
     * @return one-line notes for the user, or empty if there was nothing to remove
     */
    public synchronized Optional<List<String>> remove(String name) throws RefusedException {
        Optional<ApplicationFile> home = file(name);
        if (home.isEmpty()) {
            Placement answer = askAll(Inquiry.Question.REMOVING, name);
            if (answer.state() != Placement.State.RELEASED && !answer.notes().isEmpty()) {
                throw new RefusedException("it is already gone. " + String.join("; ", answer.notes()));
            }
            return Optional.of(answer.notes()).filter(notes -> answer.state() == Placement.State.RELEASED);
        }
        ApplicationFile before = valid(home.get(), name);
        try {
            ApplicationFile after = before.without(name);
            var unused = checkRewriting(after.applications());
            save(after, name);
        } catch (UneditableException e) {
            throw uneditable(name, e);
        }
        return Optional.of(finishRemoval(name));
    }

    /** Tells the load balancers that a definition was deleted on purpose, unless this process has another definition. */
    synchronized List<String> finishRemoval(String name) {
        Optional<ValueOrigin> other = announcer.origin(name);
        if (other.isPresent()) {
            return List.of(name + " is still defined in " + other.get());
        }
        try {
            return askAll(Inquiry.Question.REMOVING, name).notes();
        } catch (RefusedException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Waits until the load balancers route by what this process has announced. Those that are absent or do not answer
     * get the announcement when they return, so that is no failure.
     */
    public synchronized void awaitRoutes() {
        if (cluster.get()
                .filter(joined -> !joined.view().loadBalancers().isEmpty())
                .isEmpty()) {
            return;
        }
        try {
            var unused = askEach(Inquiry.Question.APPLIED, "", "");
        } catch (RefusedException e) {
            LoggerFactory.getLogger(ApplicationChanges.class)
                    .warn("the change is not in effect yet: {}", e.getMessage());
        }
    }

    /**
     * Reopens the closed routes of a host, a pattern or a URL.
     *
     * @param dryRun whether only to tell what would happen
     * @return lines of text that say what becomes public
     */
    public synchronized List<String> reopen(String hostOrUrl, boolean dryRun) throws RefusedException {
        Optional<String> skipped = Inquiry.isPattern(hostOrUrl) ? describeSkipped(hostOrUrl) : Optional.empty();
        List<String> notes = askAll(dryRun ? Inquiry.Question.CLOSED : Inquiry.Question.REOPENING, hostOrUrl)
                .notes();
        if (notes.isEmpty() && skipped.isPresent()) {
            throw new RefusedException("nothing was reopened. " + skipped.get());
        }
        return Stream.concat(notes.stream(), skipped.stream()).toList();
    }

    /**
     * Names the routes that a pattern skips, if there are any.
     *
     * @throws RefusedException if one load balancer would end a guard that keeps an application closed on another
     */
    private Optional<String> describeSkipped(String pattern) throws RefusedException {
        List<List<String>> lists = askEach(Inquiry.Question.CLOSED, pattern, "").stream()
                .map(Placement::urls)
                .distinct()
                .toList();
        String routes = lists.stream().flatMap(List::stream).distinct().collect(Collectors.joining(", "));
        if (lists.size() > 1) {
            throw new RefusedException(
                    "nothing was reopened, because the load balancers differ in which of these routes"
                            + " an application would then serve: " + routes
                            + ". Reopen them by their URLs, or use a narrower pattern");
        }
        return routes.isEmpty()
                ? Optional.empty()
                : Optional.of("Skipped, because an application would then serve them: " + routes
                        + ". Reopen these by their URLs.");
    }

    /**
     * Asks every load balancer. One that heard of a change only from a peer might still have the definition,
     * and would guard its routes again.
     */
    private Placement askAll(Inquiry.Question question, String subject) throws RefusedException {
        return Collections.max(
                askEach(question, subject, ""),
                Comparator.comparing((Placement answer) -> answer.state() == Placement.State.RELEASED)
                        .thenComparing(answer -> answer.notes().size()));
    }

    private List<Placement> askEach(Inquiry.Question question, String subject, String definition)
            throws RefusedException {
        TimeLimit limit = new TimeLimit(PATIENCE);
        Map<String, Long> numbers = new HashMap<>();
        Map<Long, Placement> received = new HashMap<>();
        answers.clear();
        // A load balancer is certain to get its own answer, which takes long if it has to change thousands of guards.
        for (int round = 1; !limit.isOver() || lacksOwnAnswer(numbers, received.keySet()); round++) {
            Set<Long> awaited = new HashSet<>();
            for (Member balancer :
                    cluster.get().map(joined -> joined.view().loadBalancers()).orElse(List.of())) {
                long number = numbers.computeIfAbsent(balancer.id(), id -> ++lastNumber);
                if (!received.containsKey(number)) {
                    awaited.add(number);
                    var inquiry = new Inquiry(number, question, subject, definition);
                    cluster.get().ifPresent(joined -> joined.inquire(balancer.id(), inquiry));
                }
            }
            if (awaited.isEmpty() && !received.isEmpty()) {
                break;
            }
            received.putAll(collect(awaited, ASK_AGAIN.after(round)));
        }
        if (received.isEmpty()) {
            throw new RefusedException(NO_ANSWER);
        }
        return List.copyOf(received.values());
    }

    /** @param numbers the number of the inquiry to each load balancer, by member ID */
    private boolean lacksOwnAnswer(Map<String, Long> numbers, Set<Long> answered) {
        return cluster.get()
                .map(joined -> joined.view())
                .filter(view -> view.loadBalancers().contains(view.self()))
                .map(view -> numbers.get(view.self().id()))
                .filter(own -> !answered.contains(own))
                .isPresent();
    }

    /** Returns the first answer to each of the numbered inquiries that is answered in time. */
    private Map<Long, Placement> collect(Set<Long> numbers, Duration limit) throws RefusedException {
        long end = System.nanoTime() + limit.toNanos();
        Map<Long, Placement> received = new HashMap<>();
        for (Placement answer = poll(end); answer != null; answer = poll(end)) {
            if (!numbers.contains(answer.number())) {
                continue;
            }
            if (answer.state() == Placement.State.REFUSED) {
                throw new RefusedException(String.join(" ", answer.notes()));
            }
            received.putIfAbsent(answer.number(), answer);
            if (received.size() == numbers.size()) {
                break;
            }
        }
        return received;
    }
}
