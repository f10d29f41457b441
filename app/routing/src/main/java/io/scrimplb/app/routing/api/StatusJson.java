package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.admin.AdminSources;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.CertificateEntry;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.io.JsonBinding;
import io.scrimplb.io.JsonTrees;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.wire.ClaimsJson;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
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
            @Nullable ObjectNode claims) {
        static Member of(MemberStatus member, boolean secured) {
            MemberEntry entry = MemberEntry.of(member);
            Claims claims = member.claims();
            if (!secured || claims == null) {
                return new Member(entry, member.self(), secured ? null : "none", null);
            }
            if (claims.unlimited()) {
                return new Member(entry, member.self(), "secret", null);
            }
            ObjectNode limits = JsonNodeFactory.instance.objectNode();
            ClaimsJson.write(claims, limits);
            return new Member(entry, member.self(), "token", limits);
        }
    }

    private final JsonFactory json = new JsonFactory();

    private StatusJson() {}

    /** Returns a writer for the status page of a process. */
    public static AdminSources.PageWriter of(Supplier<Status> status) {
        StatusJson json = new StatusJson();
        return out -> json.write(status.get(), out);
    }

    private void write(Status status, OutputStream to) throws IOException {
        try (JsonGenerator out = json.createGenerator(to)) {
            out.useDefaultPrettyPrinter();
            out.writeStartObject();
            out.writeStringField("version", status.version());
            out.writeStringField("role", status.role());
            out.writeNumberField("uptime-seconds", status.uptime().toMillis() / MILLIS_PER_SECOND);
            out.writeNumberField("revision", status.revision());
            out.writeBooleanField("secured", status.secured());
            writeList(out, "members", status.members(), member -> Member.of(member, status.secured()));
            out.writeArrayFieldStart("applications");
            for (ApplicationStatus application : status.applications()) {
                writeApplication(out, application);
            }
            out.writeEndArray();
            writeList(out, "listeners", status.listeners(), ListenerStatus::toEntry);
            writeList(
                    out,
                    "certificates",
                    status.certificates(),
                    certificate -> CertificateEntry.of(certificate, certificate.problem()));
            writeList(out, "problems", status.problems(), ProblemEntry::of);
            out.writeEndObject();
        }
    }

    private static <T> void writeList(JsonGenerator out, String field, List<T> elements, Function<T, Record> entry)
            throws IOException {
        out.writeArrayFieldStart(field);
        for (T element : elements) {
            JsonTrees.write(JsonBinding.STANDARD.toTree(entry.apply(element)), out);
        }
        out.writeEndArray();
    }

    /**
     * Writes one application without first building a JSON tree, because there may be tens of thousands of
     * applications.
     */
    private static void writeApplication(JsonGenerator out, ApplicationStatus application) throws IOException {
        out.writeStartObject();
        out.writeStringField("name", application.name());
        out.writeStringField("protocol", application.protocol());
        out.writeArrayFieldStart("routes");
        for (Route route : application.routes()) {
            out.writeString(route.toString());
        }
        out.writeEndArray();
        out.writeArrayFieldStart("endpoints");
        for (EndpointStatus endpoint : application.endpoints()) {
            out.writeStartObject();
            out.writeStringField("member", endpoint.member());
            out.writeStringField("address", endpoint.address());
            if (!endpoint.name().isEmpty()) {
                out.writeStringField("name", endpoint.name());
            }
            out.writeNumberField("weight", endpoint.weight());
            out.writeStringField("version", endpoint.version());
            out.writeBooleanField("suspected", endpoint.suspected());
            out.writeNumberField("in-flight", endpoint.inFlight());
            out.writeObjectFieldStart("conditions");
            for (Map.Entry<EndpointFact, Instant> fact : endpoint.facts().entrySet()) {
                out.writeStringField(fact.getKey().label(), fact.getValue().toString());
            }
            out.writeEndObject();
            out.writeEndObject();
        }
        out.writeEndArray();
        out.writeNumberField("waiting", application.waiting());
        if (application.forgottenAt() != null) {
            out.writeStringField("forgotten-at", application.forgottenAt().toString());
        }
        out.writeEndObject();
    }
}
