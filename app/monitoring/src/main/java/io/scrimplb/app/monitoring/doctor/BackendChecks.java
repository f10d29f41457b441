package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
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

/** What {@code scrimp doctor} checks at a backend. */
public final class BackendChecks {
    /**
     * What the backend knows when a check starts.
     *
     * @param announcement what it offers
     * @param addresses at which an application may listen
     * @param problems all problems of the status
     */
    public record Snapshot(
            ClusterView view,
            Announcement announcement,
            Function<Application, List<InetSocketAddress>> addresses,
            List<Problem> problems) {}

    private static final Duration CONNECT = Duration.ofMillis(1_500);

    private BackendChecks() {}

    public static Doctor of(Supplier<Snapshot> snapshot, SeedCheck seeds) {
        return new Doctor(
                () -> KnownProblems.of(
                        snapshot.get().problems().stream().map(ProblemEntry::of).toList()),
                () -> List.of(
                        new Check(KnownProblems.CLUSTER, () -> cluster(snapshot.get())),
                        new Check(SeedCheck.NAME, seeds::run),
                        new Check(EndpointCheck.NAME, () -> applications(snapshot.get())),
                        new Check(
                                AuthCheck.NAME,
                                () -> AuthCheck.run(
                                        snapshot.get().announcement().applications(), AuthCheck::listensEverywhere)),
                        new Check("memory", ProcessCheck::memory)),
                Doctor.LIMIT);
    }

    private static List<Diagnosis> cluster(Snapshot snapshot) {
        List<Diagnosis> findings = new ArrayList<>();
        List<String> balancers = snapshot.view().members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .map(member -> member.name() + " at " + AddressText.of(member.address()))
                .toList();
        findings.add(
                0,
                balancers.isEmpty()
                        ? Diagnosis.fault(
                                KnownProblems.CLUSTER,
                                "this backend has found no load balancer, so its applications get no requests: start"
                                        + " one, or correct --join or the provider")
                        : Diagnosis.ok(KnownProblems.CLUSTER, "joined " + String.join(", ", balancers)));
        return findings;
    }

    private static List<Diagnosis> applications(Snapshot snapshot) {
        List<Diagnosis> findings = new ArrayList<>();
        Announcement announced = snapshot.announcement();
        if (announced.applications().isEmpty()) {
            findings.add(Diagnosis.warning(
                    EndpointCheck.NAME,
                    "this backend offers none: name one with --app NAME=PORT, in applications, or in a file of"
                            + " application-config-dir"));
        }
        Set<String> known = KnownProblems.applications(snapshot.problems());
        Map<List<InetSocketAddress>, List<String>> names = new LinkedHashMap<>();
        for (Application application : announced.applications()) {
            if (application.isStopped()) {
                findings.add(Diagnosis.ok(
                        EndpointCheck.NAME, application.name() + " is stopped on purpose, and was not asked"));
            } else if (application.hasPort()
                    && application.protocol().usesTcp()
                    && !known.contains(application.name())) {
                names.computeIfAbsent(snapshot.addresses().apply(application), key -> new ArrayList<>())
                        .add(application.name());
            }
        }
        Map<InetSocketAddress, Result> results =
                Prober.probeAll(names.keySet().stream().flatMap(List::stream).toList(), CONNECT);

        String where = announced.tunnel() == TunnelMode.OFF ? "on that address and not only on 127.0.0.1" : "there";
        List<String> answering = new ArrayList<>();
        names.forEach((addresses, there) -> {
            if (addresses.stream().anyMatch(address -> results.get(address) == Result.LISTENING)) {
                answering.addAll(there);
            } else {
                findings.add(Diagnosis.fault(
                        EndpointCheck.NAME,
                        String.join(", ", there) + " "
                                + results.getOrDefault(addresses.get(0), Result.TIMED_OUT)
                                        .text() + " at "
                                + addresses.stream().map(AddressText::of).collect(Collectors.joining(" and "))
                                + (addresses.size() > 1
                                                || addresses.get(0).getAddress().isLoopbackAddress()
                                        ? ": start it, or correct its port"
                                        : ": start it, let it listen " + where + ", or set advertise-address")));
            }
        });
        if (!answering.isEmpty()) {
            findings.add(
                    0,
                    Diagnosis.ok(
                            EndpointCheck.NAME,
                            answering.stream().sorted().limit(10).collect(Collectors.joining(", "))
                                    + (answering.size() == 1 ? " accepts" : " accept") + " connections"));
        }
        EndpointCheck.notAsked(
                        announced.applications().stream()
                                .filter(one -> !one.protocol().usesTcp())
                                .map(Application::name),
                        known)
                .ifPresent(findings::add);

        return findings;
    }
}
