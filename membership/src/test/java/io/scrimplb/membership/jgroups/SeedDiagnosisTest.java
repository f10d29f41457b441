package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.DialResult;
import io.scrimplb.membership.transport.DialResult.Outcome;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.StoppedClock;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SeedDiagnosisTest {
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"CONNECTION_REFUSED", "ITSELF", "OTHER_CLUSTER"})
    void aSeedThatMayLeadToAMemberIsNamed(Outcome outcome) {
        assertThat(whyIsolated(outcome).orElseThrow()).contains("was not found at the seed lb.test:9999: ");
    }

    @ParameterizedTest
    @EnumSource(names = {"CONNECTION_REFUSED", "ITSELF", "OTHER_CLUSTER"})
    void aSeedWithoutAMemberIsNoSignOfIsolation(Outcome outcome) {
        assertThat(whyIsolated(outcome)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "UNKNOWN, no answer",
        "NO_ANSWER, no answer",
        "MEMBER, has not admitted this member yet",
        "OTHER_SECRET, another cluster-secret"
    })
    void theLineSaysWhatIsAtTheSeed(Outcome outcome, String words) {
        assertThat(whyIsolated(outcome).orElseThrow()).contains(words).doesNotContain("second cluster");
    }

    @Test
    void oneSilentAddressOfANameIsEnough() {
        assertThat(whyIsolated(Outcome.ITSELF, Outcome.NO_ANSWER)).isPresent();
    }

    @Test
    void anUnknownNameIsNoSignOfIsolation() {
        assertThat(whyIsolated()).isEmpty();
    }

    @Test
    void seedsThatWereNeverReadMayLeadToAMember() {
        assertThat(diagnosis().whyIsolated(ResolvedSeeds.NONE).orElseThrow().message())
                .contains("have not been read");
    }

    @ParameterizedTest
    @CsvSource({"CONNECTION_REFUSED, 4", "NO_ANSWER, 4", "NOT_A_MEMBER, 4", "MEMBER, 15"})
    void aSeedThatMayStillBeStartingIsReportedOnlyAfterSomeSeconds(Outcome outcome, int seconds) {
        StoppedClock clock = new StoppedClock();
        List<ClusterProblem> reported = new ArrayList<>();
        var diagnosis = new SeedDiagnosis(
                "test", Role.BACKEND, ProtocolVersions.OWN, at -> new DialResult(outcome, ""), reported::add, clock);
        var seeds = new ResolvedSeeds(
                true, Map.of("lb.test:9999", List.of(new IpAddress(InetAddress.getLoopbackAddress(), 1))));
        clock.advance(Duration.ofHours(1));
        diagnosis.searchFailed(seeds);

        clock.advance(Duration.ofSeconds(seconds).minusMillis(1));
        diagnosis.searchFailed(seeds);
        assertThat(reported).isEmpty();

        clock.advance(Duration.ofMillis(1));
        diagnosis.searchFailed(seeds);
        assertThat(reported).hasSize(1);
    }

    /** One seed, with an address for each outcome. */
    private static Optional<String> whyIsolated(Outcome... outcomes) {
        List<IpAddress> addresses = IntStream.range(0, outcomes.length)
                .mapToObj(port -> new IpAddress(InetAddress.getLoopbackAddress(), port))
                .toList();
        return diagnosis(outcomes)
                .whyIsolated(new ResolvedSeeds(true, Map.of("lb.test:9999", addresses)))
                .map(ClusterProblem::toString);
    }

    private static SeedDiagnosis diagnosis(Outcome... byPort) {
        return new SeedDiagnosis(
                "test",
                Role.LOAD_BALANCER,
                ProtocolVersions.OWN,
                address -> new DialResult(byPort[address.getPort()], ""),
                trouble -> {},
                System::nanoTime);
    }
}
