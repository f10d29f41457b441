package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.CertificateEntry;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes the status as JSON. Names are in kebab case, as in the configuration, and times in RFC 3339. Stateless. */
public final class StatusJson {
    private static final double MILLIS_PER_SECOND = 1e3;

    /**
     * @param trust how the member authenticated: {@code none}, {@code secret} or {@code token}; null if that is not
     *     known
     * @param claims the restrictions imposed by the member's join token
     */
    private record Member(
            @JsonUnwrapped MemberEntry entry,
            boolean self,
            @Nullable String trust,
            @Nullable Claims claims) {
        static Member of(MemberStatus member, boolean secured) {
            MemberEntry entry = MemberEntry.of(member);
            Claims claims = member.claims();
            if (!secured || claims == null) {
                return new Member(entry, member.self(), secured ? null : "none", null);
            }
            if (claims.unlimited()) {
                return new Member(entry, member.self(), "secret", null);
            }
            return new Member(entry, member.self(), "token", claims);
        }
    }

    private record Document(
            String version,
            String role,
            double uptimeSeconds,
            long revision,
            boolean secured,
            List<Member> members,
            List<Application> applications,
            List<ListenerStatus.Entry> listeners,
            List<CertificateEntry> certificates,
            List<ProblemEntry> problems) {
        static Document of(Status status) {
            return new Document(
                    status.version(),
                    status.role(),
                    status.uptime().toMillis() / MILLIS_PER_SECOND,
                    status.revision(),
                    status.secured(),
                    status.members().stream()
                            .map(member -> Member.of(member, status.secured()))
                            .toList(),
                    status.applications().stream().map(Application::of).toList(),
                    status.listeners().stream().map(ListenerStatus::toEntry).toList(),
                    status.certificates().stream()
                            .map(certificate -> CertificateEntry.of(certificate, certificate.problem()))
                            .toList(),
                    status.problems().stream().map(ProblemEntry::of).toList());
        }
    }

    private record Application(
            String name,
            @JsonInclude(Include.ALWAYS) @Nullable String protocol,
            List<String> routes,
            List<Endpoint> endpoints,
            long waiting,
            @Nullable Instant forgottenAt) {
        static Application of(ApplicationStatus status) {
            return new Application(
                    status.name(),
                    status.protocol(),
                    status.routes().stream().map(Route::toString).toList(),
                    status.endpoints().stream().map(Endpoint::of).toList(),
                    status.waiting(),
                    status.forgottenAt());
        }
    }

    private record Endpoint(
            String member,
            String address,
            @JsonInclude(Include.NON_DEFAULT) String name,
            int weight,
            @JsonInclude(Include.ALWAYS) @Nullable String version,
            boolean suspected,
            long inFlight,
            Map<String, Instant> conditions) {
        static Endpoint of(EndpointStatus status) {
            Map<String, Instant> conditions = new LinkedHashMap<>();
            status.facts().forEach((fact, since) -> conditions.put(fact.label(), since));
            return new Endpoint(
                    status.member(),
                    status.address(),
                    status.name(),
                    status.weight(),
                    status.version(),
                    status.suspected(),
                    status.inFlight(),
                    conditions);
        }
    }

    private StatusJson() {}

    /** Returns a writer for the status page of a process. */
    public static AdminSources.PageWriter of(Supplier<Status> status) {
        return out -> Json.writer().withDefaultPrettyPrinter().writeValue(out, Document.of(status.get()));
    }
}
