package io.scrimplb.app.monitoring.api;

import io.scrimplb.app.core.admin.Access;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.core.admin.Resource;
import io.scrimplb.app.monitoring.doctor.Diagnosis;
import io.scrimplb.app.monitoring.doctor.Diagnosis.Level;
import io.scrimplb.app.monitoring.doctor.Doctor;
import io.scrimplb.seed.io.JsonBinding;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** {@code /api/v1/doctor}: checks this process and what is around it. Stateless. */
public final class DoctorResource {
    /** The response. A level that only a later version knows is read as {@link Level#UNKNOWN}. */
    public record Findings(String role, List<Diagnosis> checks) {
        public static final JsonBinding JSON =
                JsonBinding.STANDARD.with(Level.class, String.class, Level::label, Level::of);
    }

    private DoctorResource() {}

    /**
     * The resource of one process.
     *
     * @param role {@code lb} or {@code backend}
     */
    public static Resource of(String role, Doctor exam) {
        return new Resource("GET", "/api/v1/doctor", Access.READ, request -> {
            String findings = Findings.JSON.toText(new Findings(role, exam.run()));
            return Reply.json(200, findings.getBytes(StandardCharsets.UTF_8));
        });
    }
}
