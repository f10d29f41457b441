package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.store.EditedDefinitions;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.InquiryAnswer;
import io.scrimplb.app.routing.planner.OutdatedDefinition;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.planner.Source;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Plans once as if an edit had been saved, and reads what would follow from the difference to the present plan. It is
 * used once, on the control thread, and changes nothing.
 */
public final class Trial {

    private record Wanted(Application definition, InquiryAnswer answer) {}

    private final Registry registry;
    private final List<Definition> definitions;
    private final Map<Route, Guard> guards = new TreeMap<>(Route.ORDER);
    private final Set<Definition> edited = new HashSet<>();
    private final List<Wanted> wanted = new ArrayList<>();
    private final List<String> refusals = new ArrayList<>();
    private RegistryPolicy policy;
    private boolean isOutdated;

    public Trial(Registry registry) {
        this.registry = registry;
        this.definitions = registry.definitions();
        this.policy = registry.policy();
        // Planning may record guards.
        registry.plan();
        registry.guards().forEach(guard -> guards.put(guard.route(), guard));
    }

    /** @param defaults the settings for all applications and the overrides, as they follow from the documents */
    public void useDocuments(SharedConfig documents, ApplicationDefaults defaults) {
        policy = policy.with(documents, defaults);
    }

    /** Ends the protection that is removed from an application's override. */
    public void endOverride(String name, Ending ending) {
        registry.guardsAfter(name, true, ending).forEach(guard -> guards.put(guard.route(), guard));
    }

    /** Refuses the edit if a load balancer could not read the key {@code public}. */
    public void usePublic() {
        registry.obstacleToPublic().ifPresent(refusals::add);
    }

    /** Edits the applications in documents. */
    public void editDocuments(EditedDefinitions edit) {
        edit(edit, new InquiryAnswer(registry.plan(), Source.ofStaticBackends("")));
    }

    /** Edits the application files of this machine. Returns false if it has yet to announce them. */
    public boolean editFiles(EditedDefinitions edit) {
        Optional<InquiryAnswer> self = registry.answerToSelf();
        self.ifPresent(answer -> edit(edit, answer));
        return self.isPresent() || edit.isEmpty();
    }

    private void edit(EditedDefinitions edit, InquiryAnswer answer) {
        for (Application rewritten : edit.rewritten()) {
            for (OutdatedDefinition outdated : answer.outdatedBy(rewritten)) {
                isOutdated = true;
                outdated.refusalOf(rewritten).ifPresent(refusals::add);
            }
        }
        edit.removed().forEach(name -> remove(name, answer));
        edit.changed().forEach(application -> define(application, answer));
    }

    private List<Definition> remove(String name, InquiryAnswer answer) {
        List<Definition> own = definitions.stream()
                .filter(definition -> answer.isOwn(definition, name))
                .toList();
        definitions.removeAll(own);
        edited.addAll(own);
        return own;
    }

    /** Replaces the asker's definition. The endpoint is left out, because it may not exist yet. */
    Trial define(Application application, InquiryAnswer answer) {
        if (application.options().settings().values().containsKey(SettingsSchema.PUBLIC.name())) {
            usePublic();
        }
        List<Definition> replaced = remove(application.name(), answer);
        Origin origin = replaced.isEmpty()
                ? application.origin()
                : replaced.get(0).application().origin();
        Application saved = application
                .at(Application.NO_PORT, NamedEndpoint.of(application.name(), null))
                .withOrigin(new Origin(
                        application.origin().kind(),
                        origin.id(),
                        Definition.UNSAVED,
                        List.of(),
                        origin.consulted(),
                        origin.configMillis(),
                        origin.attribution(),
                        application.origin().endings(),
                        Optional.empty()));
        definitions.add(new Definition(saved, answer.requester()));
        wanted.add(new Wanted(application, answer));
        return this;
    }

    Plan plan() {
        return registry.planFor(definitions, policy, guards.values());
    }

    /** Answers a member's {@link Inquiry.Question#ADDING}. */
    Placement adding(long number, Application application, InquiryAnswer answer) {
        Plan trial = define(application, answer).plan();
        List<String> obstacles = refusals.isEmpty() ? answer.obstacles(application, trial, edited) : refusals;
        if (!obstacles.isEmpty()) {
            return new Placement(number, Placement.State.REFUSED, obstacles);
        }
        Verdict.Tried tried = tried(wanted.get(0), trial, Set.of());
        List<String> notes =
                tried.hasOtherProtection() ? List.of("the site above it or the console protects it") : List.of();
        return new Placement(number, Placement.State.FREE, List.of(), notes, false, tried.newGuards(), List.of());
    }

    /** @param closed the heirs that the whole edit closes */
    private Verdict.Tried tried(Wanted one, Plan trial, Set<String> closed) {
        String name = one.definition().name();
        List<String> closes = closed.stream()
                .filter(heir -> heir.equals(name)
                        || registry.plan().inherited().getOrDefault(heir, List.of()).stream()
                                .anyMatch(inherited -> inherited.from().equals(name)))
                .toList();
        return new Verdict.Tried(
                one.definition(),
                registry.commandOf(one.answer()).newlyGuarded(name, trial),
                one.answer().hasOtherProtection(name, trial),
                closes);
    }

    /** Returns what can be told without planning. */
    public Verdict withoutPlan() {
        return new Verdict(refusal(), List.of(), List.of(), List.of(), isOutdated, List.of());
    }

    /** A definition that moves to another place would become newer than the guard that holds it back. */
    private Optional<String> refusal() {
        Stream<String> ofMoves = registry.plan().outdated().stream()
                .filter(outdated -> edited.contains(outdated.definition()))
                .filter(outdated -> wanted.stream()
                        .map(Wanted::definition)
                        .anyMatch(next -> next.name()
                                        .equals(outdated.definition()
                                                .application()
                                                .name())
                                && next.origin().kind()
                                        != outdated.definition()
                                                .application()
                                                .origin()
                                                .kind()))
                .map(OutdatedDefinition::advice);
        return Stream.concat(refusals.stream(), ofMoves).findFirst();
    }

    /** @param losses returns the protection that a plan has lost since the present one */
    public Verdict verdict(Function<Plan, List<LostProtection>> losses) {
        Plan trial = plan();
        List<String> obstacles = new ArrayList<>();
        List<String> takeovers = new ArrayList<>();
        for (Wanted one : wanted) {
            Application definition = one.definition();
            List<String> found = one.answer().obstacles(definition, trial, edited);
            // A shared redirect is made to answer in place of a site that is still running.
            boolean takesOver = definition.origin().kind() == Origin.Kind.DOCUMENT
                    && !definition.hasPort()
                    && one.answer().errors(definition.name(), trial).isEmpty();
            (takesOver ? takeovers : obstacles).addAll(found);
        }
        Set<String> closed = new TreeSet<>();
        trial.closedHeirs().values().forEach(closed::addAll);
        registry.plan().closedHeirs().values().forEach(closed::removeAll);
        return new Verdict(
                refusal(),
                obstacles,
                takeovers,
                losses.apply(trial),
                isOutdated,
                wanted.stream().map(one -> tried(one, trial, closed)).toList());
    }
}
