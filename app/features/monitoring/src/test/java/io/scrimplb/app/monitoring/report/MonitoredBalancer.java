package io.scrimplb.app.monitoring.report;

import static io.scrimplb.testing.Patience.NEVER;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.app.monitoring.requests.RequestLogs;
import io.scrimplb.app.monitoring.requests.RequestStore;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.routing.EndpointProblems.Reason;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A load balancer in a {@link SimulatedNetwork}, whose status and traffic a test sets. */
final class MonitoredBalancer {
    /** One clock for all, so that what a test lets happen later also has a later time. */
    private static final Clock STEADY = new SteadyClock();

    static final EventQuery ALL_EVENTS = new EventQuery(Instant.EPOCH.minusSeconds(1), Integer.MAX_VALUE, "");

    /** Far enough in the future for the counters to have their whole period behind them. */
    static final long START_NANOS = System.nanoTime() + NEVER.toNanos();

    final FakeTraffic traffic = new FakeTraffic();
    final List<ApplicationStatus> applications = new ArrayList<>();
    final List<CertificateStatus> certificates = new ArrayList<>();
    final List<Problem> problems = new ArrayList<>();
    final Map<String, Reason> reasons = new HashMap<>();
    /** The protocol of each port. */
    volatile Map<Integer, String> listeners = Map.of(443, "https");

    final EventLog events;
    final TestClock clock = new TestClock();

    /** Is never started, and so keeps its requests in memory. */
    final RequestStore requests = new RequestStore(
            Path.of("target", "no-requests"), () -> Duration.ZERO, address -> "web1", new ManualWorker(), clock);

    final RequestLogs logs = new RequestLogs(Optional.empty(), requests);
    final List<String> away = new ArrayList<>();
    /** Its monotonic clock, which only a test moves. */
    volatile long nanos = START_NANOS;

    final TrafficHistory history;
    /** May throw. */
    volatile Runnable beforeStatus = () -> {};

    final FleetView view;
    private final Peers peers = new Peers();

    /** Load balancers by name, which all answer in time, however busy this machine is. */
    static Map<String, MonitoredBalancer> join(SimulatedNetwork network, String... names) {
        return Stream.of(names)
                .collect(Collectors.toMap(name -> name, name -> new MonitoredBalancer(network, name, NEVER)));
    }

    /** @param limit how long it waits for the others */
    MonitoredBalancer(SimulatedNetwork network, String name, Duration limit) {

        events = new EventLog(STEADY);
        history = new TrafficHistory(traffic, clock, new FailureEvents(events, requests), 3);
        view = new FleetView(
                new LocalReport(this::status, traffic, () -> reasons, Optional::empty, () -> nanos),
                events,
                history,
                new RequestReports(requests, this::status, () -> away),
                peers,
                limit,
                () -> true);
        view.open(new FeatureContext());
        network.join(
                new Member("id-" + name, name, Role.LOAD_BALANCER, InetSocketAddress.createUnresolved(name, 9999)),
                peers);
    }

    /** Counts the usage of an application. Each request has one byte, and its response the others. */
    void serve(String application, int requests, int failed, int bytesEach) {
        ApplicationCounters counters = traffic.applications.stream()
                .filter(candidate -> candidate.application().equals(application))
                .findFirst()
                .orElseGet(() -> {
                    traffic.applications.add(new ApplicationCounters(application, 1));
                    return traffic.applications.get(traffic.applications.size() - 1);
                });
        for (int i = 0; i < requests; i++) {
            counters.request(0);
            counters.transferred(0, 1, bytesEach - 1);
            if (i < failed) {
                counters.failed(0);
            }
        }
    }

    /** Calls the API resource with this name. Each parameter has the form {@code name=value}. */
    static Reply get(
            List<Resource> resources, String name, Access role, Map<String, String> headers, String... parameters)
            throws IOException {
        Map<String, List<String>> query = Stream.of(parameters)
                .map(parameter -> parameter.split("="))
                .collect(Collectors.toMap(pair -> pair[0], pair -> List.of(pair[1])));
        String path = "/api/v1/" + name;
        return resources.stream()
                .filter(resource ->
                        resource.path().equals(path) && (role == Access.OPERATE || resource.access() == role))
                .findFirst()
                .orElseThrow()
                .handler()
                .answerLater(new AdminRequest(
                        "GET",
                        path,
                        Map.of(),
                        query,
                        Optional.empty(),
                        new byte[0],
                        InetAddress.getLoopbackAddress(),
                        new Caller("anna", role, Claims.UNLIMITED),
                        headers))
                .join();
    }

    Status status() {
        beforeStatus.run();
        PeerView cluster = peers.view().orElseThrow();
        return new Status(
                "9.9",
                "lb",
                Duration.ofSeconds(5),
                true,
                1,
                cluster.all().stream()
                        .map(peer -> new MemberStatus(
                                peer.id(),
                                peer.name(),
                                peer.name(),
                                Role.LOAD_BALANCER,
                                AddressText.parse(peer.name() + ":9999"),
                                MemberStatus.Condition.PRESENT,
                                peer.equals(cluster.self()),
                                null))
                        .toList(),
                applications,
                listeners.entrySet().stream()
                        .map(port -> new ListenerStatus(
                                ListenPort.tcp(port.getKey()),
                                List.of(AddressText.parse("*:" + port.getKey())),
                                port.getValue(),
                                true))
                        .toList(),
                certificates,
                problems,
                List.of());
    }

    /** The system's time, but no two readings are equal and none is earlier than the one before. Thread-safe. */
    private static final class SteadyClock extends Clock {
        private Instant last = Instant.EPOCH;

        @Override
        public synchronized Instant instant() {
            Instant now = Instant.now().truncatedTo(ChronoUnit.MICROS);
            last = now.isAfter(last) ? now : last.plus(1, ChronoUnit.MICROS);
            return last;
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException("no test needs it");
        }
    }
}
