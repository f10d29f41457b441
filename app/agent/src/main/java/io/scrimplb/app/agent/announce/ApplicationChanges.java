package io.scrimplb.app.agent.announce;

import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.core.config.AllowedDirs;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationFlag;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.routing.local.server.HiddenHomes;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.wire.ApplicationRules;
import io.scrimplb.seed.io.Backoff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries out {@code scrimp add} and {@code scrimp remove}. Only a load balancer knows the other applications, so one is asked before an
 * application is announced, and again until it serves it. Thread-safe; the methods block for some seconds.
 */
public final class ApplicationChanges implements MembershipEvents {
    /** For each of the two questions. A backend that has just started needs some of it to join. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** A load balancer reads four messages a second from a backend, and a few more at once. */
    private static final Backoff ASK_AGAIN = Backoff.ofMillis(50, 1_000);

    /** A change that was not made. The message says why, for people. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * What {@link #remove} would do.
     *
     * @param letsIn as {@link Placement#letsIn}
     */
    public record Removal(Effects effects, boolean letsIn) {}

    private final Optional<AddedApplications> added;
    private final Optional<Path> state;
    private final Announcer announcer;
    private final Supplier<Optional<Membership>> cluster;
    private final BlockingQueue<Placement> answers = new ArrayBlockingQueue<>(16);
    private long lastNumber;

    /** @param added empty without a state directory */
    ApplicationChanges(
            Optional<AddedApplications> added,
            Optional<Path> state,
            Announcer announcer,
            Supplier<Optional<Membership>> cluster) {
        this.added = added;
        this.state = state;
        this.announcer = announcer;
        this.cluster = cluster;
    }

    @Override
    public void placed(Placement placement) {
        var unused = answers.offer(placement);
    }

    /** The applications of {@link #add}, by name. Never blocks for long. */
    public Map<String, ApplicationFlag> added() {
        return added.map(AddedApplications::offered).orElse(Map.of());
    }

    /**
     * Checks whether {@link #add} may add an application, and tells what that would do.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public synchronized Effects effectsOfAdding(ApplicationFlag flag) throws RefusedException {
        ApplicationDefinition config = flag.toConfig();
        Optional<String> fault = config.local().flatMap(this::fault);
        if (fault.isPresent()) {
            throw new RefusedException(fault.get());
        }
        try {
            AddedApplications saved = saved();
            ApplicationFlag before = saved.all().get(flag.name());
            Optional<String> origin = announcer.origin(flag.name()).filter(place -> !place.equals(saved.name()));
            if (origin.isPresent()) {
                throw new RefusedException("an application of this name is defined by " + origin.get()
                        + "; change it there, or choose another name");
            }
            if (flag.equals(before)) {
                return Effects.NONE;
            }
            Effects effects = effects(ask(Inquiry.Question.ADDING, flag));
            return before == null
                    ? effects
                    : new Effects(List.of(), List.of(flag.text() + " replaces " + before.text()), false).and(effects);
        } catch (IOException e) {
            throw new RefusedException(String.valueOf(e.getMessage()));
        }
    }

    /** Adds an application for good, or replaces the added one of that name. Call {@link #effectsOfAdding} first. */
    public synchronized Placement add(ApplicationFlag flag) throws RefusedException {
        try {
            AddedApplications saved = saved();
            Optional<ApplicationFlag> before = Optional.ofNullable(saved.all().get(flag.name()));
            boolean changes = !before.equals(Optional.of(flag));
            if (changes) {
                saved.set(flag.name(), Optional.of(flag));
            }
            try {
                return withNotes(ask(Inquiry.Question.SERVING, flag), flag.name());
            } catch (RefusedException e) {
                if (changes) {
                    saved.set(flag.name(), before);
                }
                throw e;
            }
        } catch (IOException e) {
            throw new RefusedException(String.valueOf(e.getMessage()));
        }
    }

    private AddedApplications saved() throws IOException {
        return added.orElseThrow(() -> new IOException("this process has no state directory"));
    }

    private static Effects effects(Placement answer) {
        return new Effects(answer.takesAway(), answer.notes(), answer.state() == Placement.State.TO_CONFIRM);
    }

    private Optional<String> fault(LocalTarget target) {
        Path path = target instanceof LocalTarget.Directory directory
                ? directory.dir()
                : ((LocalTarget.UnixSocket) target).path();
        if (target instanceof LocalTarget.Directory && !(Files.isDirectory(path) && Files.isExecutable(path))) {
            return Optional.of(path + " is no directory that the running process can open; "
                    + HiddenHomes.advice(path).orElse("create it, or let its user read it"));
        }
        return exposure(path);
    }

    /** Why a directory or socket must not be served: the state directory has the secret, the keys and the socket for commands. */
    public Optional<String> exposure(Path path) {
        return state.filter(own -> AllowedDirs.of(List.of(own)).contains(path)
                        || AllowedDirs.of(List.of(path)).contains(own))
                .map(own -> path + " would publish the state directory " + own + "; name another place");
    }

    private Placement withNotes(Placement served, String name) {
        List<String> notes = new ArrayList<>(served.notes());
        notes.addAll(announcer.silent(name));
        return new Placement(served.number(), served.state(), served.urls(), notes);
    }

    /** The question whether it is served is repeated until it is. */
    private Placement ask(Inquiry.Question question, ApplicationFlag flag) throws RefusedException {
        // The load balancer looks only at the routes, and at a port that may be its own. A directory has no port yet,
        // and a host name no address.
        Application wanted = flag.toConfig().application();
        Application application =
                wanted.endpoint() == null && Objects.equals(wanted.listenPort(), wanted.applicationPort())
                        ? wanted
                        : wanted.at(1, null);
        return ask(question, application);
    }

    private Placement ask(Inquiry.Question question, Application application) throws RefusedException {
        long number = ++lastNumber;
        long end = System.nanoTime() + PATIENCE.toNanos();
        boolean answered = false;
        answers.clear();
        for (int round = 1; System.nanoTime() - end < 0; round++) {
            inquire(new Inquiry(number, question, application), round);
            long next = System.nanoTime() + ASK_AGAIN.after(round).toNanos();
            for (Placement answer = poll(next); answer != null; answer = poll(next)) {
                if (answer.number() != number) {
                    continue;
                }
                if (answer.state() == Placement.State.REFUSED) {
                    throw new RefusedException(String.join("; ", answer.notes()));
                }
                if (question != Inquiry.Question.SERVING || answer.state() == Placement.State.SERVED) {
                    return answer;
                }
                answered = true;
            }
        }
        throw new RefusedException(
                answered
                        ? "the load balancer does not serve it: "
                                + announcer.problems(application.name()).stream()
                                        .findFirst()
                                        .orElse("scrimp status may say why")
                        : "no load balancer answers; scrimp doctor looks for the reason");
    }

    /** A load balancer asks itself. A backend asks one after the other. */
    private void inquire(Inquiry inquiry, int round) {
        cluster.get().ifPresent(joined -> {
            ClusterView view = joined.view();
            List<Member> asked = view.self().role() == Role.LOAD_BALANCER
                    ? List.of(view.self())
                    : view.members().stream()
                            .filter(member -> member.role() == Role.LOAD_BALANCER)
                            .toList();
            if (!asked.isEmpty()) {
                joined.inquire(asked.get(round % asked.size()).id(), inquiry);
            }
        });
    }

    private @Nullable Placement poll(long untilNanos) throws RefusedException {
        try {
            return answers.poll(untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RefusedException("this process is about to stop");
        }
    }

    /** What {@link #remove} would do; empty if this process has no application of that name, and no path is closed for it. */
    public synchronized Optional<Removal> previewRemoval(String name) throws RefusedException {
        ApplicationFlag flag = added().get(name);
        if (flag != null) {
            return Optional.of(new Removal(effectsOfRemoving(flag), false));
        }
        if (canAskAbout(name)) {
            Placement answer =
                    ask(Inquiry.Question.REMOVING, Application.named(name).closed(0));
            if (!answer.takesAway().isEmpty()) {
                return Optional.of(new Removal(effects(answer), answer.letsIn()));
            }
        }
        refuseIfDefined(name);
        return Optional.empty();
    }

    private Effects effectsOfRemoving(ApplicationFlag flag) {
        String name = flag.name();
        Optional<String> origin = announcer.origin(name).filter(place -> !place.equals(AddedApplications.NAME));
        if (origin.isPresent()) {
            return new Effects(
                    List.of(name + " is still served, as " + origin.get() + " defines it"), List.of(), false);
        }
        // An application can be removed also while no load balancer answers.
        Effects unknown = new Effects(List.of(name + " is no longer served from this machine"), List.of(), false);
        try {
            Effects effects = canAskAbout(name) ? effects(ask(Inquiry.Question.REMOVING, flag)) : unknown;
            return effects.takesAway().isEmpty() ? unknown.and(effects) : effects;
        } catch (RefusedException silent) {
            return unknown;
        }
    }

    /** Whether there is a load balancer to ask. Only a load balancer itself can ask about the qualified name of a tenant's application. */
    private boolean canAskAbout(String name) {
        return cluster.get()
                .map(Membership::view)
                .filter(view -> view.count(Role.LOAD_BALANCER) > 0)
                .filter(view -> view.self().role() == Role.LOAD_BALANCER
                        || ApplicationRules.broken(Application.named(name).closed(0))
                                .isEmpty())
                .isPresent();
    }

    /**
     * Removes an application of {@link #add}, if there is one, and reopens the paths that are closed for that name.
     *
     * @return what a person should know about paths that may still be closed, one line each
     */
    public synchronized List<String> remove(String name) throws RefusedException {
        ApplicationFlag flag = added().get(name);
        if (flag == null) {
            return ask(Inquiry.Question.REOPENING, Application.named(name).closed(0))
                    .notes();
        }
        try {
            saved().set(name, Optional.empty());
        } catch (IOException e) {
            throw new RefusedException(String.valueOf(e.getMessage()));
        }
        if (announcer.origin(name).isPresent()) {
            return List.of();
        }
        List<String> unanswered = List.of(
                "no load balancer answers; if the application was protected, its paths stay closed until you repeat this command");
        try {
            return canAskAbout(name) ? ask(Inquiry.Question.REOPENING, flag).notes() : unanswered;
        } catch (RefusedException silent) {
            return unanswered;
        }
    }

    private void refuseIfDefined(String name) throws RefusedException {
        Optional<String> origin = announcer.origin(name);
        if (origin.isPresent()) {
            throw new RefusedException("it is defined by " + origin.get() + "; " + howToRemove(origin.get()));
        }
    }

    private static String howToRemove(String origin) {
        if (origin.equals(DockerConfig.NAME)) {
            return "delete its containers, or take their labels off";
        }
        if (origin.startsWith("--")) {
            return "start the process without that flag";
        }
        return origin.contains(".scrimp.") ? "remove it there" : "remove it there, and run: scrimp reload";
    }
}
