package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.doctor.Doctor;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import java.util.List;

/** {@code /api/v1/doctor}: checks this process and its environment. Stateless. */
public final class DoctorResource {
    /** The response body of {@code /api/v1/doctor}. */
    public record Findings(String role, List<Entry> checks) {}

    /**
     * A finding as the API lists it.
     *
     * @param level {@code ok}, {@code unknown}, {@code warning} or {@code fault}
     */
    public record Entry(
            String check,
            String level,
            String message,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String code,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String hint) {
        public static final String FAULT = "fault";

        public static Entry of(Problem finding) {
            return new Entry(
                    Doctor.checkOf(finding),
                    finding.isError() ? FAULT : finding.severity().label(),
                    Problem.sentence(finding.summary(), finding.message(), ""),
                    finding.code().id(),
                    finding.hint());
        }
    }

    private DoctorResource() {}

    /**
     * Creates the resource for this process.
     *
     * @param role {@code lb} or {@code backend}
     */
    public static Resource of(String role, Doctor doctor) {
        return new Resource(
                "GET",
                "/api/v1/doctor",
                Access.READ,
                request -> Reply.json(
                        200,
                        new Findings(role, doctor.run().stream().map(Entry::of).toList())));
    }
}
