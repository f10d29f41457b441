package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Tells {@code scrimp add} and {@code edit}, on any machine, whether clients can use an application. Thread-safe. */
public final class CheckAnswers implements MembershipEvents {

    /** Maximum number of checks at a time, each for another member. A member that gets no answer asks again. */
    private static final int MAX_RUNNING = 4;

    private final Set<String> running = new HashSet<>();
    private final Function<String, Doctor> doctors;
    private final BiConsumer<String, Placement> answers;

    /**
     * @param doctors creates the checks for the application with the given name
     * @param answers sends an answer to the member with the given ID
     */
    public CheckAnswers(Function<String, Doctor> doctors, BiConsumer<String, Placement> answers) {
        this.doctors = doctors;
        this.answers = answers;
    }

    @Override
    public synchronized void inquired(Member member, Inquiry inquiry) {
        if (inquiry.question() == Inquiry.Question.CHECKING
                && running.size() < MAX_RUNNING
                && running.add(member.id())) {
            var unused = Worker.runOnce("check", () -> answer(member, inquiry));
        }
    }

    private void answer(Member member, Inquiry inquiry) {
        try {
            List<Problem> findings = doctors.apply(inquiry.subject()).run().stream()
                    .filter(finding -> finding.severity() != Problem.Severity.OK)
                    .toList();
            List<String> notes =
                    findings.stream().map(Problem::details).distinct().toList();
            answers.accept(member.id(), new Placement(inquiry.number(), state(findings), notes));
        } finally {
            synchronized (this) {
                running.remove(member.id());
            }
        }
    }

    private static Placement.State state(List<Problem> findings) {
        if (findings.stream().anyMatch(finding -> finding.severity() != Problem.Severity.UNKNOWN)) {
            return Placement.State.FAULTY;
        }
        if (findings.stream().anyMatch(finding -> finding.is(PlatformProblem.CERTIFICATE_BEING_ORDERED))) {
            return Placement.State.PENDING;
        }
        // It is normal that only the clients know a name such as nas.lan.
        return findings.stream().allMatch(finding -> finding.is(DoctorFinding.DNS_LOCAL_NOT_VERIFIED))
                ? Placement.State.SERVED
                : Placement.State.UNVERIFIED;
    }
}
