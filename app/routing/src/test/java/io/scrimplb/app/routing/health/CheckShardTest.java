package io.scrimplb.app.routing.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CheckShardTest {
    private static final List<String> LOAD_BALANCERS = List.of("lb-1", "lb-2", "lb-3");
    private static final List<EndpointKey> ENDPOINTS = IntStream.range(0, 3_000)
            .mapToObj(i -> endpoint("web-" + i / 10, 3_000 + i % 10))
            .toList();

    private static EndpointKey endpoint(String member, int port) {
        return new EndpointKey("app-" + port, InetSocketAddress.createUnresolved("10.0.0.1", port), member);
    }

    private static List<EndpointKey> shareOf(String self, List<String> present) {
        return shareOf(self, present, Set.of(), Set.of());
    }

    private static List<EndpointKey> shareOf(
            String self, List<String> present, Set<String> orchestrators, Set<String> workers) {
        CheckShard share = new CheckShard(
                self, present.stream().filter(id -> !id.equals(self)).toList(), orchestrators, workers);
        return ENDPOINTS.stream().filter(share::includes).toList();
    }

    @Test
    void everyEndpointBelongsToOneLoadBalancer() {
        List<EndpointKey> all = LOAD_BALANCERS.stream()
                .flatMap(id -> shareOf(id, LOAD_BALANCERS).stream())
                .toList();

        assertThat(all).hasSameSizeAs(ENDPOINTS).containsAll(ENDPOINTS);
    }

    @Test
    void sharesAreOfAboutTheSameSize() {
        for (String id : LOAD_BALANCERS) {
            // A thousand each. The standard deviation is 26.
            assertThat(shareOf(id, LOAD_BALANCERS)).hasSizeBetween(870, 1_130);
        }
    }

    @Test
    void onlyTheEndpointsOfALoadBalancerThatLeftChangeHands() {
        List<String> left = List.of("lb-1", "lb-3");

        assertThat(shareOf("lb-1", left)).containsAll(shareOf("lb-1", LOAD_BALANCERS));
        assertThat(shareOf("lb-3", left)).containsAll(shareOf("lb-3", LOAD_BALANCERS));
        assertThat(shareOf("lb-1", left).size() + shareOf("lb-3", left).size()).isEqualTo(ENDPOINTS.size());
    }

    @Test
    void workersTakeOverFromASilentOrchestratorAndLeaveTheOthersTheirShare() {
        List<String> present = List.of("lb-1", "lb-2", "silent", "bought");
        Set<String> orchestrators = Set.of("lb-1", "lb-2", "silent");
        Set<String> workers = Set.of("lb-1", "lb-2");

        List<EndpointKey> checked = new ArrayList<>(shareOf("bought", present));
        workers.forEach(id -> checked.addAll(shareOf(id, present, orchestrators, workers)));

        assertThat(checked).hasSameSizeAs(ENDPOINTS);
        assertThat(Set.copyOf(checked)).hasSameSizeAs(ENDPOINTS);
    }

    @Test
    void whateverAMasterSaysALoadBalancerChecksWhatItWouldWithoutOne() {
        List<EndpointKey> anyway = shareOf("lb-1", LOAD_BALANCERS);
        List<Set<String>> beliefs =
                List.of(Set.of(), Set.of("lb-1"), Set.of("lb-2"), Set.of("lb-1", "gone"), Set.copyOf(LOAD_BALANCERS));
        for (Set<String> orchestrators : beliefs) {
            for (Set<String> workers : beliefs) {
                Set<EndpointKey> share = Set.copyOf(shareOf("lb-1", LOAD_BALANCERS, orchestrators, workers));
                assertThat(anyway).allMatch(share::contains);
                if (!workers.contains("lb-1")) {
                    assertThat(share).hasSameSizeAs(anyway);
                }
            }
        }
    }

    @Test
    void endpointsOfItsOwnConfigurationBelongToEveryLoadBalancer() {
        EndpointKey configured = endpoint(EndpointSpec.STATIC_MEMBER, 80);

        assertThat(LOAD_BALANCERS)
                .allMatch(id -> new CheckShard(id, LOAD_BALANCERS, Set.of(), Set.of()).includes(configured));
    }
}
