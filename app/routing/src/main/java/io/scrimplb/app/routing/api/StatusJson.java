package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.scrimplb.app.core.admin.AdminSources;
import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.app.routing.status.ProblemJson;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes the status as JSON. Names are in kebab case, as in the configuration, and times in RFC 3339. Stateless. */
public final class StatusJson {
    private static final double MILLIS_PER_SECOND = 1e3;

    private final JsonFactory json = new JsonFactory();

    private StatusJson() {}

    /** The page of a process. */
    public static AdminSources.PageWriter of(Supplier<AdminStatus> status) {
        StatusJson json = new StatusJson();
        return out -> json.write(status.get(), out);
    }

    private void write(AdminStatus status, OutputStream to) throws IOException {
        try (JsonGenerator out = json.createGenerator(to)) {
            out.useDefaultPrettyPrinter();
            out.writeStartObject();
            out.writeStringField("version", status.version());
            out.writeStringField("role", status.role());
            out.writeNumberField("uptime-seconds", status.uptime().toMillis() / MILLIS_PER_SECOND);
            out.writeNumberField("revision", status.revision());
            out.writeBooleanField("secured", status.secured());
            out.writeArrayFieldStart("members");
            for (MemberStatus member : status.members()) {
                member(out, member, status.secured());
            }
            out.writeEndArray();
            out.writeArrayFieldStart("applications");
            for (ApplicationStatus application : status.applications()) {
                application(out, application);
            }
            out.writeEndArray();
            out.writeArrayFieldStart("listeners");
            for (ListenerStatus listener : status.listeners()) {
                out.writeStartObject();
                out.writeStringField("name", listener.name());
                out.writeStringField("address", listener.address());
                out.writeStringField("protocol", listener.protocol());
                out.writeBooleanField("bound", listener.bound());
                out.writeEndObject();
            }
            out.writeEndArray();
            out.writeArrayFieldStart("certificates");
            for (CertificateStatus certificate : status.certificates()) {
                certificate(out, certificate);
            }
            out.writeEndArray();
            out.writeArrayFieldStart("problems");
            for (Problem problem : status.problems()) {
                out.writeStartObject();
                for (Map.Entry<String, String> field :
                        ProblemJson.fields(problem).entrySet()) {
                    out.writeStringField(field.getKey(), field.getValue());
                }
                out.writeEndObject();
            }
            out.writeEndArray();
            out.writeEndObject();
        }
    }

    private static void member(JsonGenerator out, MemberStatus member, boolean secured) throws IOException {
        out.writeStartObject();
        out.writeStringField("id", member.id());
        out.writeStringField("name", member.handle());
        out.writeStringField("host", member.host());
        out.writeStringField("role", member.role() == Role.LOAD_BALANCER ? "load-balancer" : "backend");
        out.writeStringField("address", member.address());
        out.writeStringField("state", member.condition().label());
        out.writeBooleanField("self", member.self());
        trust(out, member.claims(), secured);
        out.writeEndObject();
    }

    /** How a member authenticated, and the limits of its token. Left out if not known. */
    private static void trust(JsonGenerator out, @Nullable Claims claims, boolean secured) throws IOException {
        if (!secured) {
            out.writeStringField("trust", "none");
        } else if (claims != null) {
            out.writeStringField("trust", claims.unlimited() ? "secret" : "token");
            if (!claims.unlimited()) {
                out.writeObjectFieldStart("claims");
                out.writeArrayFieldStart("domains");
                for (String domain : claims.domains()) {
                    out.writeString(domain);
                }
                out.writeEndArray();
                out.writeArrayFieldStart("ports");
                for (PortRange range : claims.ports()) {
                    out.writeString(range.toString());
                }
                out.writeEndArray();
                if (!claims.addresses().isEmpty()) {
                    out.writeArrayFieldStart("addresses");
                    for (AddressRange range : claims.addresses()) {
                        out.writeString(range.toString());
                    }
                    out.writeEndArray();
                }
                out.writeEndObject();
            }
        }
    }

    private static void certificate(JsonGenerator out, CertificateStatus certificate) throws IOException {
        out.writeStartObject();
        out.writeStringField("name", certificate.name());
        out.writeStringField("source", certificate.origin().label());
        out.writeArrayFieldStart("hosts");
        for (String host : certificate.hosts()) {
            out.writeString(host);
        }
        out.writeEndArray();
        if (certificate.notBefore() != null && certificate.notAfter() != null) {
            out.writeStringField("not-before", certificate.notBefore().toString());
            out.writeStringField("not-after", certificate.notAfter().toString());
        }
        if (certificate.problem().isPresent()) {
            out.writeStringField("problem", certificate.problem().get());
        }
        out.writeEndObject();
    }

    private static void application(JsonGenerator out, ApplicationStatus application) throws IOException {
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
