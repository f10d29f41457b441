package io.scrimplb.app.hosting.edit;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.announce.Announcer;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.store.EditedDefinitions;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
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
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Asks the load balancers about this process's applications, one question at a time. Thread-safe; methods block. */
public final class Inquiries implements MembershipEvents {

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

    private final Announcer announcer;
    private final Optional<ContainerWatcher> containers;
    private final Supplier<Optional<Membership>> cluster;
    private final BlockingQueue<Placement> answers = new ArrayBlockingQueue<>(16);
    private long lastNumber;

    /** The names of the load balancers that got the last inquiry. Any of them may have answered. */
    private final Set<String> lastAsked = new TreeSet<>();

    public Inquiries(
            Announcer announcer, Optional<ContainerWatcher> containers, Supplier<Optional<Membership>> cluster) {
        this.announcer = announcer;
        this.containers = containers;
        this.cluster = cluster;
    }

    @Override
    public void placed(Placement placement) {
        var unused = answers.offer(placement);
    }

    /** Lets a load balancer try out a backend's edit; see {@link ConfigurationRules#tryOut}. It refuses at the first obstacle. */
    Verdict tryOut(EditedDefinitions files, boolean plans) throws RefusedException {
        boolean isOutdated = false;
        for (Application rewritten : files.rewritten()) {
            isOutdated |= !ask(Inquiry.Question.REWRITING, rewritten).notes().isEmpty();
        }
        List<Verdict.Tried> tried = new ArrayList<>();
        List<String> obstacles = new ArrayList<>();
        for (Application changed : plans ? files.changed() : List.<Application>of()) {
            try {
                Placement answer = ask(Inquiry.Question.ADDING, changed);
                tried.add(new Verdict.Tried(
                        changed, answer.newGuards(), !answer.notes().isEmpty(), List.of(), List.of()));
            } catch (RefusedException e) {
                obstacles.add(String.valueOf(e.getMessage()));
            }
        }
        return new Verdict(Optional.empty(), obstacles, List.of(), List.of(), isOutdated, tried);
    }

    /** Ends the guards that a definition has created before it was taken back. */
    void endNewGuards(Verdict.Tried tried) throws RefusedException {
        if (tried.newGuards().isPresent()) {
            var unused = askEach(Inquiry.Question.UNDOING, tried.newGuards().get(), encode(tried.definition()));
        }
    }

    /** Asks a load balancer whether clients can use an application. The notes say what is wrong or was not verified. */
    public synchronized Placement examine(String name) throws RefusedException {
        List<String> faults =
                announcer.unusableTargets(name).stream().map(Problem::details).toList();
        Placement answer = ask(new Inquiry(++lastNumber, Inquiry.Question.CHECKING, name, ""));
        // A load balancer cannot test what is behind a tunnel or a socket.
        return faults.isEmpty() || answer.state() == Placement.State.FAULTY
                ? answer
                : new Placement(answer.number(), Placement.State.FAULTY, faults);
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

    /** Returns a definition as it is tried out. */
    Application inquired(Application definition) {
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
            LoggerFactory.getLogger(Inquiries.class).warn("the change is not in effect yet: {}", e.getMessage());
        }
    }

    /**
     * Asks every load balancer. One that heard of a change only from a peer might still have the definition,
     * and would guard its routes again.
     */
    public Placement askAll(Inquiry.Question question, String subject) throws RefusedException {
        return Collections.max(
                askEach(question, subject, ""),
                Comparator.comparing((Placement answer) -> answer.state() == Placement.State.RELEASED)
                        .thenComparing(answer -> answer.notes().size()));
    }

    public synchronized List<Placement> askEach(Inquiry.Question question, String subject, String definition)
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
