package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.DialResult;
import io.scrimplb.membership.transport.DialResult.Outcome;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.transport.StoppedClock;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.View;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class SeedDiscoveryTest {
    static {
        SafeMessages.install();
    }

    private static final IpAddress SEED = new IpAddress(new InetSocketAddress("192.0.2.1", 9_999));

    private final StoppedClock clock = new StoppedClock();

    @ParameterizedTest
    @CsvSource({"UNKNOWN, 1500", "CONNECTED, 5000", "MEMBER, 5000"})
    void aLoadBalancerFoundsAClusterOnlyAfterItsSeedHasHadTimeToAnswer(Outcome outcome, int millis) {
        SeedDiscovery discovery = discovery(outcome);

        clock.advance(Duration.ofMillis(millis - 1));
        assertThat(discovery.mayFound(0)).isFalse();

        clock.advance(Duration.ofMillis(1));
        assertThat(discovery.mayFound(0)).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"OTHER_SECRET", "SECRET_WANTED", "REVOKED"})
    void aLoadBalancerThatIsRefusedNeverFoundsASecondCluster(Outcome outcome) {
        clock.advance(Duration.ofDays(1));

        assertThat(discovery(outcome).mayFound(0)).isFalse();
    }

    @Test
    void aLoadBalancerIsSearchedForAnHourAfterItHasLeftTheView() {
        SeedDiscovery discovery = discovery(Outcome.UNKNOWN);
        var at = new InetSocketAddress("192.0.2.2", 9_999);
        Address self = MemberAddress.create(UUID.randomUUID(), Role.BACKEND, "web", at);
        Address other = MemberAddress.create(UUID.randomUUID(), Role.LOAD_BALANCER, "lb", at);
        new Neighbour(discovery);
        discovery.down(new Event(Event.VIEW_CHANGE, View.create(other, 1, other, self)));
        clock.advance(Duration.ofDays(1));
        discovery.down(new Event(Event.VIEW_CHANGE, View.create(self, 2, self)));

        clock.advance(Duration.ofHours(1));
        assertThat(discovery.targets()).containsExactly(SEED, new IpAddress(at));

        clock.advance(Duration.ofMillis(1));
        assertThat(discovery.targets()).containsExactly(SEED);
    }

    private SeedDiscovery discovery(Outcome outcome) {
        Function<InetSocketAddress, DialResult> results = at -> new DialResult(outcome, "");
        return new SeedDiscovery(
                Role.LOAD_BALANCER,
                () -> new ResolvedSeeds(true, Map.of("lb.test:9999", List.of(SEED))),
                results,
                new SeedDiagnosis("test", Role.LOAD_BALANCER, ProtocolVersions.OWN, results, problem -> {}, clock),
                clock);
    }
}
