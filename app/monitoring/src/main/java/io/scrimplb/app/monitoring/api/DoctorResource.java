package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.scrimplb.app.core.admin.Access;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.core.admin.Resource;
import io.scrimplb.app.monitoring.doctor.Diagnosis;
import io.scrimplb.app.monitoring.doctor.Doctor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/** {@code /api/v1/doctor}: checks this process and what is around it. Stateless. */
public final class DoctorResource {
    private static final JsonFactory JSON = new JsonFactory();

    private DoctorResource() {}

    /**
     * The resource of one process.
     *
     * @param role {@code lb} or {@code backend}
     */
    public static Resource of(String role, Doctor exam) {
        return new Resource("GET", "/api/v1/doctor", Access.READ, request -> Reply.json(200, write(role, exam.run())));
    }

    private static byte[] write(String role, List<Diagnosis> findings) throws IOException {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        try (JsonGenerator out = JSON.createGenerator(buffer)) {
            out.writeStartObject();
            out.writeStringField("role", role);
            out.writeArrayFieldStart("checks");
            for (Diagnosis finding : findings) {
                out.writeStartObject();
                out.writeStringField("check", finding.check());
                out.writeStringField("level", finding.level().label());
                out.writeStringField("message", finding.message());
                out.writeEndObject();
            }
            out.writeEndArray();
            out.writeEndObject();
        }
        return buffer.toByteArray();
    }
}
