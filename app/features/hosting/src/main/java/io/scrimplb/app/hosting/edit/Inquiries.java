package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.hosting.announce.Announcer;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.store.EditedDefinitions;
import io.scrimplb.app.platform.store.Verdict;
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
                        changed, answer.newGuards(), !answer.notes().isEmpty(), List.of()));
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
    public Placement examine(String name) throws RefusedException {
        List<String> faults =
                announcer.unusableTargets(name).stream().map(Problem::details).toList();
        Placement answer = ask(Inquiry.Question.CHECKING, name, "");
        // A load balancer cannot test what is behind a tunnel or a socket.
        return faults.isEmpty() || answer.state() == Placement.State.FAULTY
                ? answer
                : new Placement(answer.number(), Placement.State.FAULTY, faults);
    }

    Placement ask(Inquiry.Question question, Application definition) throws RefusedException {
        return ask(question, definition.name(), encode(definition));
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
    private synchronized Placement ask(Inquiry.Question question, String subject, String definition)
            throws RefusedException {
        var inquiry = new Inquiry(++lastNumber, question, subject, definition);
        Set<Long> awaited = Set.of(inquiry.number());
        TimeLimit limit = new TimeLimit(PATIENCE);
        boolean answered = false;
        answers.clear();
        for (int round = 1; !limit.isOver(); round++) {
            inquire(inquiry, round);
            var delay = new TimeLimit(ASK_AGAIN.after(round));
            for (Placement answer = await(awaited, delay); answer != null; answer = await(awaited, delay)) {
                if (answer.state() != Placement.State.FREE || question != Inquiry.Question.SERVING) {
                    return answer;
                }
                answered = true;
            }
        }
        throw new RefusedException(
                answered
                        ? "the load balancer does not serve it: "
                                + announcer.problems(subject).stream()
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
                joined.inquire(asked.get(round % asked.size()).id(), inquiry);
            }
        });
    }

    /** Returns the next answer to one of the numbered inquiries, or null if none arrives in time. */
    private @Nullable Placement await(Set<Long> numbers, TimeLimit limit) throws RefusedException {
        try {
            Placement answer;
            do {
                answer = answers.poll(limit.left().toNanos(), TimeUnit.NANOSECONDS);
            } while (answer != null && !numbers.contains(answer.number()));
            if (answer != null && answer.state() == Placement.State.REFUSED) {
                throw new RefusedException(String.join(" ", answer.notes()));
            }
            return answer;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RefusedException("this process is shutting down");
        }
    }

    /**
     * Waits until the load balancers route by what this process has announced. Those that are absent or do not answer
     * get the announcement when they return, so that is no failure.
     *
     * @return one line for each load balancer that has no room for some applications of this process
     * @throws RefusedException if a load balancer cannot update its routes
     */
    public synchronized List<String> awaitRoutes() throws RefusedException {
        if (loadBalancers().isEmpty()) {
            return List.of();
        }
        List<Placement> received;
        try {
            received = askEach(Inquiry.Question.APPLIED, "", "");
        } catch (RefusedException e) {
            LoggerFactory.getLogger(Inquiries.class).warn("the change is not in effect yet: {}", e.getMessage());
            return List.of();
        }
        for (Placement answer : received) {
            if (answer.state() == Placement.State.FAULTY) {
                throw new RefusedException(
                        "the change is not in effect at a load balancer. " + String.join(" ", answer.notes()));
            }
        }
        return received.stream()
                .flatMap(answer -> answer.notes().stream())
                .distinct()
                .toList();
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
            for (Member balancer : loadBalancers()) {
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
            var delay = new TimeLimit(ASK_AGAIN.after(round));
            for (Placement answer = await(awaited, delay); answer != null; answer = await(awaited, delay)) {
                received.put(answer.number(), answer);
                awaited.remove(answer.number());
                if (awaited.isEmpty()) {
                    break;
                }
            }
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

    private List<Member> loadBalancers() {
        return cluster.get().map(joined -> joined.view().loadBalancers()).orElse(List.of());
    }
}
