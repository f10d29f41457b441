package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.MemberStatus.Condition;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class StatusChangesTest {
    private static final String ADDRESS = "10.0.0.7:8081";

    /** A status that tests build step by step. */
    private static final class Look {
        final List<MemberStatus> members = new ArrayList<>();
        final List<ApplicationStatus> applications = new ArrayList<>();
        final List<Problem> problems = new ArrayList<>();
        final List<CertificateStatus> certificates = new ArrayList<>();

        Look member(String name, Condition condition) {
            members.add(new MemberStatus(
                    name, name, name, Role.BACKEND, AddressText.parse(name + ":9999"), condition, false, null));
            return this;
        }

        Look blog(Map<String, String> versionsByMember, EndpointFact... facts) {
            List<EndpointStatus> endpoints = new ArrayList<>();
            List<UpstreamCondition.OfEndpoint> conditions = new ArrayList<>();
            versionsByMember.forEach((member, version) -> {
                endpoints.add(new EndpointStatus(
                        member, ADDRESS, 100, version, false, 0, Map.of(), "", EndpointStatus.Origin.NONE, null));
                Map<EndpointFact, Instant> against = new EnumMap<>(EndpointFact.class);
                for (EndpointFact fact : facts) {
                    against.put(fact, Instant.EPOCH);
                }
                conditions.add(new UpstreamCondition.OfEndpoint(member, ADDRESS, 0, against, false));
            });
            applications.add(new ApplicationStatus("blog", "http", List.of(), endpoints, null)
                    .with(new UpstreamCondition("blog", 0, conditions)));
            return this;
        }

        Look problem(Subject object, String message) {
            problems.add(TestProblems.of(object, message, Instant.EPOCH));
            return this;
        }

        Look down(String message) {
            problems.add(RoutingProblem.APPLICATION_DOWN
                    .about("blog")
                    .withCause(TestProblems.of("endpoint", message).withEndpoint(ADDRESS)));
            return this;
        }

        Look withoutCertificate(Problem why) {
            certificates.add(new CertificateStatus("a.test", CertificateSource.ACME, List.of(), null, null, why, null));
            return this;
        }

        Status status() {
            return new Status(
                    "1",
                    "lb",
                    Duration.ZERO,
                    true,
                    1,
                    members,
                    applications,
                    List.of(),
                    certificates,
                    problems,
                    List.of());
        }
    }

    private static List<String> changes(Look before, Look after) {
        return StatusChanges.between(before.status(), after.status()).stream()
                .map(event -> event.kind() + ", " + event.object() + ": " + event.message())
                .toList();
    }

    @Test
    void membersThatComeGoAndStopAnsweringAreTold() {
        assertThat(changes(
                        new Look()
                                .member("gone", Condition.CONFIRMED)
                                .member("ill", Condition.CONFIRMED)
                                .member("back", Condition.SUSPECTED),
                        new Look()
                                .member("ill", Condition.SUSPECTED)
                                .member("back", Condition.CONFIRMED)
                                .member("new", Condition.ASKED)))
                .containsExactlyInAnyOrder(
                        "member-left, backend gone: left the cluster",
                        "member-suspected, backend ill: does not answer",
                        "member-recovered, backend back: answers again",
                        "member-joined, backend new: joined the cluster");
    }

    @Test
    void anEjectedEndpointIsToldOnceWithItsReasonAndTheLossOfTheApplication() {
        Look well = new Look().blog(Map.of("web-1", "1.0"));
        Look ill = new Look()
                .blog(Map.of("web-1", "1.0"), EndpointFact.EJECTED)
                .down("it refuses connections: start the application there");

        assertThat(changes(well, ill))
                .containsExactly(
                        "endpoint-ejected, application blog: " + ADDRESS
                                + " on web-1 is failing: it refuses connections: start the application there",
                        "application-lost, application blog: has no healthy instance left");
        assertThat(changes(ill, ill)).isEmpty();
        assertThat(changes(ill, well))
                .containsExactly(
                        "endpoint-fit, application blog: " + ADDRESS + " on web-1 is healthy again",
                        "application-recovered, application blog: has an instance again");
    }

    @Test
    void aFixedAddressIsNotSaidToBeOnAMachine() {
        Look well = new Look().blog(Map.of("static", "1.0"));
        Look ill = new Look().blog(Map.of("static", "1.0"), EndpointFact.EJECTED);

        assertThat(changes(new Look(), well)).isNotEmpty().noneMatch(line -> line.contains("static"));
        assertThat(changes(well, ill)).contains("endpoint-ejected, application blog: " + ADDRESS + " is failing");
    }

    @Test
    void aNewVersionIsToldWhenItsFirstEndpointStarts() {
        Look old = new Look().blog(Map.of("web-1", "1.0"));
        Look mixed = new Look().blog(Map.of("web-1", "1.0", "web-2", "2.0"));

        assertThat(changes(old, mixed))
                .containsExactly("version-started, application blog: version 2.0 started on web-2");
        assertThat(changes(mixed, new Look().blog(Map.of("web-1", "2.0", "web-2", "2.0"))))
                .isEmpty();
    }

    @Test
    void whatAnOperatorTakesOutOfServiceIsNoWarning() {
        List<ClusterEvent> events = StatusChanges.between(
                new Look().blog(Map.of("web-1", "1.0")).status(),
                new Look().blog(Map.of("web-1", "1.0"), EndpointFact.DRAINING).status());

        assertThat(events.get(0).kind()).isEqualTo("endpoint-draining");
        assertThat(events.get(0).severity()).isEqualTo(ClusterEvent.Severity.INFO);
        assertThat(events.get(1).severity()).as("clients get errors").isEqualTo(ClusterEvent.Severity.ERROR);
    }

    @Test
    void anOrderOfACertificateIsToldOnlyWhenItFails() {
        Look ordered = new Look().withoutCertificate(PlatformProblem.CERTIFICATE_BEING_ORDERED.about("a.test"));

        assertThat(changes(new Look(), ordered)).isEmpty();
        assertThat(changes(ordered, new Look().withoutCertificate(TestProblems.of("certificate", "was refused"))))
                .containsExactly("certificate-failing, certificate a.test: was refused");
    }

    @Test
    void aLossOfProtectionIsNeitherToldTwiceNorSolved() {
        Look shown = new Look();
        shown.problems.add(RoutingProblem.PROTECTION_LOST.of(
                arg("applications", "wiki"), arg("losses", "It lost the password."), arg("balancer", "lb")));

        assertThat(changes(new Look(), shown)).isEmpty();
        assertThat(changes(shown, new Look())).isEmpty();
    }

    @Test
    void problemsAreToldWhenTheyBeginAndEnd() {
        Look bad = new Look().problem(new Subject("listener", "80"), "is in use");

        assertThat(changes(new Look(), bad)).containsExactly("problem-began, listener 80: is in use");
        assertThat(changes(bad, new Look())).containsExactly("problem-ended, listener 80: solved: is in use");
    }

    @Test
    void theLabelsOfEventsHaveNoInternalNames() {
        var backend = new MemberStatus(
                "a",
                "vps-4b138b3e",
                "vps",
                Role.BACKEND,
                AddressText.parse("127.0.0.1:10000"),
                MemberStatus.Condition.CONFIRMED,
                false,
                null);
        Problem file = TestProblems.of(Subject.APPLICATION_FILE, "is broken").withMachine("vps");

        assertThat(ClusterEvent.Target.of(backend).label()).isEqualTo("vps");
        assertThat(ClusterEvent.Target.of(file).label()).isEqualTo("vps has a problem");
    }
}
