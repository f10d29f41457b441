package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.store.PlaceEdit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An unsaved change to an application file.
 *
 * @param name the application name given by the user. The file may also define other applications. If the name
 *     is empty, the change is about all of them
 * @param before the current file, which is empty for a new application
 * @param after the file to write
 * @param setsTarget whether the user specified where requests should go, such as a port. If so, this overrides any
 *     destination set earlier by {@code scrimp deploy}
 * @param notes one line for each way in which the file differs from what the user typed
 * @param consent which protection of the named application the change ends
 */
public record FileEdit(
        String name,
        ApplicationFile before,
        ApplicationFile after,
        boolean setsTarget,
        List<String> notes,
        Consent consent)
        implements PlaceEdit {

    public FileEdit(String name, ApplicationFile before, ApplicationFile after, boolean setsTarget) {
        this(name, before, after, setsTarget, List.of(), Consent.NONE);
    }

    public FileEdit with(Consent given) {
        return new FileEdit(name, before, after, setsTarget, notes, given);
    }

    @Override
    public String place() {
        return String.valueOf(before.path().getFileName());
    }

    @Override
    public Optional<String> textBefore() {
        return textOf(before);
    }

    @Override
    public Optional<String> textAfter() {
        return textOf(after);
    }

    private static Optional<String> textOf(ApplicationFile file) {
        return Optional.of(file.text()).filter(text -> !text.isEmpty());
    }

    boolean changesText() {
        return !before.text().equals(after.text());
    }

    /** Returns the names of the applications that the file no longer defines. */
    public List<String> removed() {
        return before.applications().stream()
                .map(Application::name)
                .distinct()
                .filter(former -> after.endpoints(former).isEmpty())
                .toList();
    }

    /** Returns the protection of one application that the change ends. */
    Ending endingOf(String application) {
        List<Application> former = before.endpoints(application);
        List<Application> next = after.endpoints(application);
        long millis = former.stream()
                .mapToLong(old -> old.origin().timeMillis())
                .reduce(System.currentTimeMillis(), Math::max);
        // Removing an application ends nothing.
        boolean hasConsent = !next.isEmpty() && isAbout(application);
        return (hasConsent ? consent : Consent.NONE).toEnding(settingsOf(former), settingsOf(next), millis);
    }

    private boolean isAbout(String application) {
        return name.isEmpty() || name.equals(application);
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
        return isAbout(application.name()) ? application.withEnding(endingOf(application.name())) : application;
    }

    /** Returns the applications that either version of the file defines, beginning with the named one. */
    public List<String> names() {
        Stream<String> defined = Stream.concat(before.applications().stream(), after.applications().stream())
                .map(Application::name);
        return Stream.concat(Stream.of(name), defined)
                .filter(each -> !each.isEmpty())
                .distinct()
                .toList();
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
        return listFiles(after).stream().filter(file -> !known.contains(file)).toList();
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
