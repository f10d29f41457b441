package io.scrimplb.app.routing.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StatusJsonTest {
    private static final Status STATUS = new Status(
            "1.2.3",
            "lb",
            Duration.ofMillis(1500),
            true,
            7,
            List.of(
                    member("id1", MemberStatus.Condition.CONFIRMED, Claims.UNLIMITED),
                    member(
                            "id2",
                            MemberStatus.Condition.CONFIRMED,
                            new Claims(List.of("*.example.com"), List.of(new PortRange(8000, 8999)))),
                    member("id3", MemberStatus.Condition.ASKED, null)),
            List.of(
                    new ApplicationStatus(
                            "blog",
                            "a.example.com",
                            "http",
                            TestRoutes.of(":80 a.example.com/"),
                            List.of(new EndpointStatus(
                                    "web-id1",
                                    "10.0.0.2:3000",
                                    100,
                                    null,
                                    false,
                                    2,
                                    Map.of(EndpointFact.EJECTED, Instant.EPOCH),
                                    "",
                                    EndpointStatus.Origin.NONE,
                                    null)),
                            null,
                            3,
                            RolloutStatus.NONE),
                    new ApplicationStatus("shop", null, List.of(), List.of(), Instant.EPOCH)),
            List.of(new ListenerStatus(ListenPort.tcp(80), List.of(AddressText.parse("0.0.0.0:80")), "http", true)),
            List.of(
                    new CertificateStatus(
                            "/etc/ssl/chain.pem",
                            CertificateSource.FILE,
                            List.of("a.example.com"),
                            Instant.EPOCH,
                            Instant.parse("2027-01-02T03:04:05Z"),
                            null,
                            null),
                    new CertificateStatus(
                            "new.example.com",
                            CertificateSource.ACME,
                            List.of(),
                            null,
                            null,
                            TestProblems.of("certificate", "does not resolve"),
                            null)),
            List.of(TestProblems.of(Subject.application("x"), "y \"z\"\n", Instant.EPOCH)),
            List.of());

    private static MemberStatus member(String id, MemberStatus.Condition condition, @Nullable Claims claims) {
        return new MemberStatus(
                id, "web-" + id, "web", Role.BACKEND, AddressText.parse("10.0.0.2:9999"), condition, false, claims);
    }

    private static JsonNode written() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StatusJson.of(() -> STATUS).write(out);
        return new ObjectMapper().readTree(out.toByteArray());
    }

    @Test
    void tellsWhatTheProcessKnows() throws Exception {
        JsonNode json = written();
        assertThat(json.path("version").asText()).isEqualTo("1.2.3");
        assertThat(json.path("uptime-seconds").asDouble()).isEqualTo(1.5);
        assertThat(json.at("/members/0/state").asText()).isEqualTo("confirmed");
        assertThat(json.at("/members/0/role").asText()).isEqualTo("backend");
        assertThat(json.at("/secured").asBoolean()).isTrue();
        assertThat(json.at("/members/0/trust").asText()).isEqualTo("secret");
        assertThat(json.at("/members/0/claims").isMissingNode()).isTrue();
        assertThat(json.at("/members/1/trust").asText()).isEqualTo("token");
        assertThat(json.at("/members/1/claims"))
                .hasToString("{\"domains\":[\"*.example.com\"],\"ports\":[\"8000-8999\"]}");
        assertThat(json.at("/members/2/trust").isMissingNode())
                .as("not known yet")
                .isTrue();
        assertThat(json.at("/applications/0/endpoints/0/address").asText()).isEqualTo("10.0.0.2:3000");
        assertThat(json.at("/listeners/0/bound").asBoolean()).isTrue();
        assertThat(json.at("/problems/0/message").asText()).isEqualTo("y \"z\"\n");
    }

    @Test
    void everyFieldOfTheStatusIsDocumented() throws Exception {
        Set<String> fields = new TreeSet<>();
        names(written(), fields);

        assertThat(fields).contains("forgotten-at", "not-after", "problem", "ports", "suspected", "ejected", "waiting");
        assertThat(Files.readString(Path.of("docs/reference/api-calls.md")))
                .contains(fields.stream().map(field -> field + "`").toList());
    }

    private static void names(JsonNode json, Set<String> found) {
        json.fieldNames().forEachRemaining(found::add);
        json.forEach(child -> names(child, found));
    }
}
