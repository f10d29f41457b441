package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReachabilityChecksTest {
    private static final Uptime START = Uptime.START;

    private final ReachabilityChecks checks = new ReachabilityChecks();

    private static Set<InetSocketAddress> endpoints(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(port -> new InetSocketAddress("10.0.0.1", port))
                .collect(Collectors.toSet());
    }

    @Test
    void manyEndpointsAreCheckedInBatches() {
        Set<InetSocketAddress> many = endpoints(ReachabilityChecks.MAX_AT_ONCE + 1);
        checks.follow(many, many, START);
        Set<InetSocketAddress> checked = new HashSet<>(checks.due(START));
        assertThat(checked).hasSize(ReachabilityChecks.MAX_AT_ONCE);
        Uptime next = START.plus(ReachabilityChecks.INTERVAL);
        assertThat(checks.deadline()).hasValue(next);
        assertThat(checks.due(next.plus(Duration.ofMillis(-1)))).isEmpty();
        checked.addAll(checks.due(next));
        assertThat(checked).isEqualTo(many);
    }

    @Test
    void endpointsThatAreNotNeededAreCheckedOnce() {
        Set<InetSocketAddress> many = endpoints(ReachabilityChecks.MAX_AT_ONCE + 1);
        many.forEach(checks::add);
        checks.follow(many, Set.of(), START);
        Uptime next = START.plus(ReachabilityChecks.INTERVAL);
        Set<InetSocketAddress> checked = new HashSet<>(checks.due(START));
        checked.addAll(checks.due(next));
        assertThat(checked).isEqualTo(many);
        assertThat(checks.deadline()).isEmpty();
        assertThat(checks.due(next.plus(ReachabilityChecks.INTERVAL))).isEmpty();
    }

    @Test
    void theOutcomeIsForgottenWhenTheBackendIsNoLongerAway() {
        InetSocketAddress endpoint = new InetSocketAddress("10.0.0.1", 80);
        checks.add(endpoint);
        checks.due(START);
        assertThat(checks.checked(endpoint, false, START)).isTrue();
        assertThat(checks.unreachable()).containsKey(endpoint);
        checks.follow(Set.of(), Set.of(), START);
        assertThat(checks.unreachable()).isEmpty();
        assertThat(checks.checked(endpoint, false, START)).isFalse();
    }

    @Test
    void timeWithoutChecksDoesNotCountAsUnreachable() {
        InetSocketAddress endpoint = new InetSocketAddress("10.0.0.1", 80);
        checks.add(endpoint);
        checks.due(START);
        checks.checked(endpoint, false, START);
        Uptime later = START.plus(Duration.ofSeconds(600));
        checks.follow(Set.of(endpoint), Set.of(endpoint), later);
        assertThat(checks.unreachable()).containsEntry(endpoint, later);
        assertThat(checks.due(later)).containsExactly(endpoint);
    }
}
