package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.Prober.Result;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The {@code scrimp doctor} checks for a backend. */
public final class BackendChecks {
    /**
     * The backend's state at the start of a check.
     *
     * @param announcement the backend's current announcement
     * @param addresses returns the addresses on which an application may listen
     * @param problems all problems in the backend's status
     */
    public record Snapshot(
            ClusterView view,
            Announcement announcement,
            Function<Application, List<InetSocketAddress>> addresses,
            List<Problem> problems) {}

    private static final Duration CONNECT = Duration.ofMillis(1_500);

    private BackendChecks() {}

    public static Doctor of(Supplier<Snapshot> snapshot, SeedCheck seeds, FeatureContext features) {
        return new Doctor(
                () -> snapshot.get().problems(),
                () -> List.of(
                        new Check(Doctor.CLUSTER, () -> cluster(snapshot.get())),
                        new Check(SeedCheck.NAME, seeds::run),
                        new Check(EndpointCheck.NAME, () -> applications(snapshot.get())),
                        new Check(
                                AuthCheck.NAME,
                                () -> AuthCheck.run(
                                        snapshot.get().announcement().applications(), AuthCheck::listensEverywhere)),
                        new Check(EndpointCheck.NAME, features::examine),
                        new Check("memory", ProcessCheck::memory)),
                Doctor.LIMIT);
    }

    private static List<Problem> cluster(Snapshot snapshot) {
        List<String> balancers = snapshot.view().loadBalancers().stream()
                .map(member -> member.name() + " at " + AddressText.of(member.address()))
                .toList();
        return List.of(
                balancers.isEmpty()
                        ? DoctorFinding.BACKEND_NOT_JOINED.of()
                        : DoctorFinding.BACKEND_JOINED.of(arg("balancers", String.join(", ", balancers))));
    }

    private static List<Problem> applications(Snapshot snapshot) {
        List<Problem> findings = new ArrayList<>();
        Announcement announced = snapshot.announcement();
        if (announced.applications().isEmpty()) {
            findings.add(DoctorFinding.NO_APPLICATIONS_OFFERED.of());
        }
        Set<String> known = EndpointCheck.troubled(snapshot.problems());
        List<String> answering = new ArrayList<>();
        Map<List<InetSocketAddress>, List<String>> names = new LinkedHashMap<>();
        for (Application application : announced.applications()) {
            if (application.isStopped()) {
                findings.add(DoctorFinding.APPLICATION_ASLEEP.of(arg("application", application.name())));
            } else if (application.options().content() != null && !known.contains(application.name())) {
                // This application is served from a directory or Unix socket, so there is no port to probe. Since it is
                // not among those with known problems, count it as working.
                answering.add(application.name());
            } else if (application.hasPort()
                    && application.protocol().usesTcp()
                    && !known.contains(application.name())) {
                names.computeIfAbsent(snapshot.addresses().apply(application), key -> new ArrayList<>())
                        .add(application.name());
            }
        }
        Map<InetSocketAddress, Result> results =
                Prober.probeAll(names.keySet().stream().flatMap(List::stream).toList(), CONNECT);

        names.forEach((addresses, there) -> {
            if (addresses.stream().anyMatch(address -> results.get(address) == Result.LISTENING)) {
                answering.addAll(there);
            } else {
                String applications = String.join(", ", there);
                String tried = addresses.stream().map(AddressText::of).collect(Collectors.joining(" or "));
                findings.add(
                        addresses.size() > 1 || addresses.get(0).getAddress().isLoopbackAddress()
                                ? RoutingProblem.PORT_CLOSED.about(applications, arg("endpoint", tried))
                                : DoctorFinding.ADVERTISED_PORT_CLOSED.of(
                                        arg("applications", applications), arg("address", tried)));
            }
        });
        if (!answering.isEmpty()) {
            findings.add(
                    0,
                    DoctorFinding.OFFERED_APPLICATIONS_LISTENING.of(arg(
                            "applications",
                            answering.stream().sorted().limit(10).collect(Collectors.joining(", ")))));
        }
        EndpointCheck.notAsked(
                        announced.applications().stream()
                                .filter(application -> !application.protocol().usesTcp())
                                .map(Application::name),
                        known)
                .ifPresent(findings::add);

        return findings;
    }
}
