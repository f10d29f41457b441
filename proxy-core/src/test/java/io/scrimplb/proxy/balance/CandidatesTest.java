package io.scrimplb.proxy.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.health.HealthInputs;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CandidatesTest {
    @Test
    void ifNoneIsFitThoseThatAcceptConnectionsComeFirst() {
        List<Endpoint> endpoints = TestEndpoints.equal(2);
        Endpoint dead = endpoints.get(0);
        Endpoint leaving = endpoints.get(1);
        dead.state().health().ejection().eject(EjectionReason.UNREACHABLE, 0);
        leaving.state().health().configure(HealthInputs.member(false, true));
        leaving.state().attemptBegun();
        Pick pick = new Pick();
        Endpoint[] all = endpoints.toArray(new Endpoint[0]);

        assertThat(Candidates.leastLoaded(all, pick)).isSameAs(leaving);
        pick.exclude(leaving);
        assertThat(Candidates.leastLoaded(all, pick)).isSameAs(dead);
    }
}
