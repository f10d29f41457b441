package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.PortWatch;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.problems.ReportedProblems;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects local applications that are not listening on their ports, and reports the problems of this process to the
 * load balancers. Thread-safe.
 */
final class OwnProblems implements Feature, MembershipEvents {
    /** Problems of this kind are not sent to the load balancers, because draining is intentional. */
    private static final String NOT_SENT = "drain";

    /**
     * While the process is healthy and nothing changes, only one in five scheduled checks is run. This saves CPU time.
     */
    private static final int STABLE_CHECK_PERIODS = 5;

    private final Role role;
    private final Announcer announcer;
    private final Announcer.Audience audience;
    private final ApplicationAddresses addresses;
    private final LocalApplications local;
    private final PortWatch<PortWatch.Place> ports = new PortWatch<>(all -> all, false);
    private volatile List<Problem> silent = List.of();
    private volatile boolean viewChanged;

    // Accessed only on the thread that runs the checks.
    private @Nullable Announcement followed;
    private Map<Application, PortWatch.Place> places = Map.of();
    private Set<PortWatch.Place> watchedPlaces = Set.of();
    private int watched;
    private int skipped;
    private MemberProblems sent = MemberProblems.NONE;

    OwnProblems(
            Role role,
            Announcer announcer,
            Announcer.Audience audience,
            ApplicationAddresses addresses,
            LocalApplications local) {
        this.role = role;
        this.announcer = announcer;
        this.audience = audience;
        this.addresses = addresses;
        this.local = local;
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        if (role == Role.BACKEND) {
            context.addProblems(() -> silent);
        }
        // Choose which problems this process sends to the cluster's load balancers. If it is a backend, it sends all of
        // them. If it is itself a load balancer, it sends only the problems with the directories and Unix sockets that
        // it serves.
        context.addCheck(() -> check(role == Role.BACKEND ? context::problems : local::problems));
    }

    @Override
    public void viewChanged(ClusterView view) {
        viewChanged = true;
    }

    private void check(Supplier<List<Problem>> source) {
        announcer.reportFailingTargets();
        Announcement now = announcer.announcement();
        boolean moved = viewChanged;
        viewChanged = false;
        boolean changed = moved || followed == null || followed.revision() != now.revision();
        boolean stable = !changed
                && sent.problems().isEmpty()
                && !sent.engineOutage()
                && !announcer.hasEngineOutage()
                && places.size() == watched
                && sent.targets().equals(local.targets());
        if (stable && ports.isBusy(System.nanoTime())) {
            var unused = ports.look(watchedPlaces, System.nanoTime());
            stable = ports.silent().isEmpty();
        }
        if (stable && ++skipped < STABLE_CHECK_PERIODS) {
            return;
        }
        skipped = 0;
        List<Problem> others = source.get();
        if (stable && others.isEmpty()) {
            return;
        }
        if (changed) {
            followed = now;
            places = new LinkedHashMap<>();
            now.applications().stream()
                    .filter(application -> application.hasPort()
                            && !application.isStopped()
                            && !local.ports().contains(application.applicationPort()))
                    .forEach(application -> places.put(application, placesOf(application)));
        }
        silent = look();
        List<Problem> problems = new ArrayList<>(silent);
        others.stream()
                .filter(problem -> problem.endpoint().isEmpty()
                        && (role == Role.BACKEND
                                ? !NOT_SENT.equals(problem.subject().kind())
                                : problem.subject().kind().equals(Subject.APPLICATION)))
                .sorted(Comparator.comparing(Problem::severity))
                .forEach(problems::add);
        if (problems.size() > MemberProblems.MAX_PROBLEMS) {
            problems.add(MemberProblems.MAX_PROBLEMS - 1, RoutingProblem.BACKEND_REPORT_TRUNCATED.of());
        }
        List<MemberProblems.Entry> entries =
                problems.stream().map(ReportedProblems::toEntry).toList();
        MemberProblems next = new MemberProblems(entries, local.targets(), announcer.hasEngineOutage());
        // Also resend the problems after a membership change. A load balancer may have rejoined under a new address and
        // need them again.
        if (moved || !next.equals(sent)) {
            audience.membership().ifPresent(joined -> {
                joined.reportProblems(next);
                sent = next;
            });
        }
    }

    /**
     * Returns the addresses at which the application should be listening.
     *
     * <p>Behind NAT, an application may advertise a public address that this machine does not have. We then look for
     * its port on any local address.
     */
    private PortWatch.Place placesOf(Application application) {
        List<InetSocketAddress> all = new ArrayList<>(addresses.of(application));
        if (application.host() == null && all.stream().noneMatch(address -> PortWatch.isLocal(address.getAddress()))) {
            all.add(new InetSocketAddress(application.applicationPort()));
        }
        return new PortWatch.Place(all, !application.protocol().usesTcp());
    }

    private List<Problem> look() {
        Map<Application, PortWatch.Place> expected = new LinkedHashMap<>();
        places.forEach((application, at) -> {
            if (!announcer.mayBeStopped(application)) {
                expected.put(application, at);
            }
        });
        watched = expected.size();
        watchedPlaces = new HashSet<>(expected.values());
        var unused = ports.look(watchedPlaces, System.nanoTime());
        List<Problem> found = new ArrayList<>();
        expected.forEach((application, at) -> {
            PortWatch.Silence silence = ports.silent().get(at);
            if (silence != null) {
                String label = (application.endpoint() == null ? "port " : "") + application.endpointName();
                found.add(EndpointProblems.cause(
                                application.name(),
                                label,
                                silence,
                                at.addresses().get(0),
                                application.host() == null)
                        .withEndpoint(application.endpointName()));
            }
        });
        return found;
    }
}
