package io.scrimplb.app.routing.loss;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.GuardInquiries;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.loss.EnforcedRoutes.Entry;
import io.scrimplb.app.routing.loss.EnforcedRoutes.Loss;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.io.FailureLog;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the routes that lose protection, with a log line and an event for each application. If strangers get in
 * unexpectedly, it also lists a problem for a day, which causes an alert.
 *
 * <p>Once this feature is open, only {@link #problems} may be called outside the control thread. The file is written in
 * the background.
 */
public final class LossReports implements Feature, GuardInquiries.Reopenings {
    /** How long a loss is shown, and for how long its application causes no further alert. */
    public static final Duration SHOWN_FOR = Duration.ofDays(1);

    /** Losses that follow a first loss within this time share its problem. */
    public static final Duration SAME_MOMENT = Duration.ofSeconds(2);

    /** Maximum number of applications whose losses are shown: as many as a cluster is designed for. */
    static final int MAX_NOTICES = 1_000;

    /** Maximum number of problems, and so of alerts in a day. Further losses are added to the latest problem. */
    static final int MAX_PROBLEMS = 30;

    /** Maximum number of applications, and of routes, that a message names. */
    private static final int MAX_LISTED = 5;

    private static final int MAX_TEXT_CHARS = 400;
    private static final String FILE = "enforced.json";
    private static final Logger log = LoggerFactory.getLogger(LossReports.class);

    /**
     * The settings on one side of an edit.
     *
     * @param definitions the definitions that the edit may change. They take the place of those in force
     */
    public record Settings(ApplicationDefaults defaults, List<Application> definitions) {}

    /**
     * The latest unexpected loss of an application.
     *
     * @param alerted identifies the problem that shows it, by the time of that problem's first loss
     */
    private record Notice(String application, Instant alerted, Instant time, String text) {}

    private record Saved(@JsonProperty(required = true) List<Entry> routes, List<Notice> notices) {}

    private final String machine;
    private final SavedState file;
    private final Consumer<ClusterEvent> events;
    private final Clock clock;
    private final FailureLog failures = new FailureLog("comparing the protection of routes");
    private EnforcedRoutes enforced = new EnforcedRoutes(List.of());
    private Map<String, List<InheritedFilter>> inherited = Map.of();

    /** The applications that a closed route keeps closed, by its host and path. */
    private Map<String, Set<String>> closedHeirs = Map.of();

    /** The number of deny lists of each application that has any. */
    private Map<String, Long> denyLists = Map.of();

    private Saved saved = new Saved(List.of(), List.of());

    /** The oldest first. */
    private volatile List<Notice> notices = List.of();

    /** @param machine the name of this load balancer */
    public LossReports(String machine, SavedStates files, Consumer<ClusterEvent> events, Clock clock) {
        this.machine = machine;
        this.file = files.file(FILE, "after a restart, a route might lose its protection without a message");
        this.events = events;
        this.clock = clock;
    }

    /** A restore keeps the file that is on the disk, because that tells what was served last. */
    public static MergedFiles mergedOnRestore() {
        return new MergedFiles(Pattern.quote(SavedStates.DIRECTORY + "/" + FILE), (inBackup, onDisk) -> onDisk);
    }

    @Override
    public void open(FeatureContext context) {
        saved = file.read(text -> Json.read(text, Saved.class)).orElse(saved);
        enforced = new EnforcedRoutes(saved.routes());
        notices = saved.notices();
        context.addProblems(this::problems);
    }

    /** Compares a plan that the proxy now serves to clients with what was served before. Never throws. */
    public void served(Plan plan) {
        failures.run(() -> {
            Map<String, Definition> definitions = plan.definitionsInForce();
            var routes = new ServedRoutes(plan);
            reportInheritance(plan, routes);
            logLostDenyLists(plan);
            enforced.update(routes).stream()
                    .collect(Collectors.groupingBy(Loss::application, TreeMap::new, Collectors.toList()))
                    .forEach((application, losses) ->
                            report(Objects.requireNonNull(definitions.get(application)), losses));
            save();
        });
    }

    /** A deny list keeps no stranger out, so its loss is worth a log line, but no alert. */
    private void logLostDenyLists(Plan plan) {
        Map<String, Long> before = denyLists;
        denyLists = new HashMap<>();
        for (UpstreamSpec upstream : plan.spec().upstreams()) {
            long had = before.getOrDefault(upstream.name(), 0L);
            boolean isClosed = upstream.filters().stream().anyMatch(ClosedFilter.class::isInstance);
            long lists = isClosed
                    ? had
                    : upstream.filters().stream()
                            .filter(filter -> filter.unconditional() instanceof DenySpec)
                            .count();
            if (lists < had) {
                log.warn("{} lost a deny list, so the clients on it can get in.", upstream.name());
            }
            if (lists > 0) {
                denyLists.put(upstream.name(), lists);
            }
        }
    }

    private void reportInheritance(Plan plan, ServedRoutes routes) {
        Map<String, List<InheritedFilter>> before = inherited;
        inherited = Map.copyOf(plan.inherited());
        closedHeirs = plan.closedHeirs();
        Set<String> heirs = inherited.keySet().stream()
                .filter(name -> !Objects.equals(inherited.get(name), before.get(name)))
                .collect(Collectors.toSet());
        enforced.gains(routes, heirs)
                .forEach((name, gained) -> InheritedFilter.describe(name, inherited.getOrDefault(name, List.of()))
                        .ifPresent(sentence -> {
                            String text = sentence + ", at "
                                    + Problem.listed(
                                            gained.stream().map(Route::describe).toList(), MAX_LISTED)
                                    + ". If it should be open, give it 'public: true'.";
                            log.info("{}", text);
                            events.accept(ClusterEvent.info(
                                    "protection-inherited", ClusterEvent.Target.ofApplication(name), text));
                        }));
    }

    /** Notes an edit that the console or a command is about to make, so that what it removes causes no alert. */
    public void editing(Settings before, Settings after, Map<String, Definition> inForce) {
        enforced.recordEdit(
                withInherited(checksIn(before, inForce), before, inForce),
                withInherited(checksIn(after, inForce), after, inForce));
        save();
    }

    @Override
    public void reopening(Collection<Route> routes) {
        // What inherits from a reopened route opens with it.
        Set<String> owners = enforced.entries().stream()
                .filter(entry -> routes.contains(entry.route()))
                .map(Entry::application)
                .collect(Collectors.toSet());
        Set<String> heirs = new HashSet<>();
        routes.forEach(route -> heirs.addAll(closedHeirs.getOrDefault(route.host() + route.path(), Set.of())));
        inherited.forEach((name, filters) -> {
            if (filters.stream().map(InheritedFilter::from).anyMatch(owners::contains)) {
                heirs.add(name);
            }
        });
        enforced.recordReopening(routes);
        enforced.recordReopening(enforced.entries().stream()
                .filter(entry -> heirs.contains(entry.application()))
                .map(Entry::route)
                .toList());
        save();
    }

    @Override
    public void reopeningDefaults(Plan plan) {
        reopening(enforced.entries().stream()
                .filter(entry ->
                        plan.missingDefaults(entry.application()).findAny().isPresent())
                .map(Entry::route)
                .toList());
    }

    /** An edit of a site also changes what lies below it, and so does the key {@code public}. */
    private Function<String, List<Check>> withInherited(
            Function<String, List<Check>> own, Settings settings, Map<String, Definition> inForce) {
        return name -> {
            List<InheritedFilter> filters = inherited.getOrDefault(name, List.of());
            boolean inherits = !filters.isEmpty()
                    && Optional.ofNullable(definitionsIn(settings, inForce).get(name))
                            .map(settings.defaults()::withoutDefaults)
                            .filter(SettingsSchema::saysPublic)
                            .isEmpty();
            Stream<String> others = inherits ? filters.stream().map(InheritedFilter::from) : Stream.empty();
            return Stream.concat(Stream.of(name), others)
                    .distinct()
                    .flatMap(each -> own.apply(each).stream())
                    .toList();
        };
    }

    private static Map<String, Application> definitionsIn(Settings settings, Map<String, Definition> inForce) {
        Map<String, Application> definitions = new HashMap<>();
        inForce.forEach((name, definition) -> definitions.put(name, definition.application()));
        settings.definitions().forEach(application -> definitions.put(application.name(), application));
        return definitions;
    }

    private static Function<String, List<Check>> checksIn(Settings settings, Map<String, Definition> inForce) {
        Function<String, List<Check>> compute = filtersIn(settings, inForce).andThen(Check::of);
        Map<String, List<Check>> known = new HashMap<>();
        return name -> known.computeIfAbsent(name, compute);
    }

    static Function<String, List<FilterSpec>> filtersIn(Settings settings, Map<String, Definition> inForce) {
        Map<String, Application> definitions = definitionsIn(settings, inForce);
        ApplicationDefaults defaults = settings.defaults();
        return name -> Optional.ofNullable(definitions.get(name))
                .flatMap(defaults::of)
                .map(ApplicationSettings::filters)
                .orElseGet(() -> Stream.concat(
                                defaults.settings().filters().stream(),
                                defaults.overrideSettings(name).filters().stream())
                        .toList());
    }

    private void report(Definition definition, List<Loss> losses) {
        String application = definition.application().name();
        String source = " It is now served by " + application + " from " + definition.place() + ".";
        String text = UntrustedText.printable(describe(losses) + source);
        log.warn("{}", text);
        events.accept(ClusterEvent.warning("protection-lost", ClusterEvent.Target.ofApplication(application), text));
        if (losses.stream().anyMatch(Loss::unexpected)) {
            addNotice(application, UntrustedText.shorten(text, MAX_TEXT_CHARS));
        }
    }

    /** Returns a sentence for each group of routes that have lost the same. */
    private static String describe(List<Loss> losses) {
        Map<String, List<String>> routes = new LinkedHashMap<>();
        for (Loss loss : losses) {
            String kinds = loss.kinds().stream()
                    .map(kind -> kind.name().toLowerCase(Locale.ROOT).replace('_', ' '))
                    .collect(Collectors.joining(" and "));
            String what = " lost the " + kinds + (loss.partly() ? " for some requests" : "")
                    + (loss.open() ? ", so strangers can get in." : ", but other protection remains.");
            routes.computeIfAbsent(what, first -> new ArrayList<>())
                    .add(loss.route().describe());
        }
        return routes.entrySet().stream()
                .map(group -> Problem.listed(group.getValue(), MAX_LISTED) + group.getKey())
                .collect(Collectors.joining(" "));
    }

    private void addNotice(String application, String text) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
        List<Notice> next = new ArrayList<>(shown(now));
        Instant alerted = next.stream()
                .filter(notice -> notice.application().equals(application))
                .map(Notice::alerted)
                .filter(earlier -> now.isBefore(earlier.plus(SHOWN_FOR)))
                .findFirst()
                .orElseGet(() -> problemToShare(next, now).orElse(now));
        next.removeIf(notice -> notice.application().equals(application));
        next.add(new Notice(application, alerted, now, text));
        notices = List.copyOf(next.subList(Math.max(0, next.size() - MAX_NOTICES), next.size()));
    }

    private static Optional<Instant> problemToShare(List<Notice> shown, Instant now) {
        List<Instant> problems = shown.stream().map(Notice::alerted).distinct().toList();
        return problems.stream()
                .max(Instant::compareTo)
                .filter(latest -> problems.size() >= MAX_PROBLEMS || now.isBefore(latest.plus(SAME_MOMENT)));
    }

    private List<Notice> shown(Instant now) {
        return notices.stream()
                .filter(notice -> now.isBefore(notice.time().plus(SHOWN_FOR)))
                .toList();
    }

    /** Returns the unexpected losses of the last day. Thread-safe. */
    List<Problem> problems() {
        if (notices.isEmpty()) {
            return List.of();
        }
        return shown(clock.instant()).stream()
                .collect(Collectors.groupingBy(Notice::alerted, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(this::toProblem)
                .toList();
    }

    private Problem toProblem(List<Notice> together) {
        Instant alerted = together.get(0).alerted();
        List<String> applications = together.stream().map(Notice::application).toList();
        String losses = together.stream().limit(MAX_LISTED).map(Notice::text).collect(Collectors.joining(" "));
        return RoutingProblem.PROTECTION_LOST
                .of(
                        arg("applications", Problem.listed(applications, MAX_LISTED)),
                        arg("balancer", machine),
                        arg("losses", losses))
                .withKey(Long.toString(alerted.toEpochMilli()))
                .withSince(alerted);
    }

    private void save() {
        Saved next = new Saved(enforced.entries(), notices);
        if (!next.equals(saved)) {
            saved = next;
            var unused = file.save(() -> Json.text(next));
        }
    }
}
