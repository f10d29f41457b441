package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Endpoints without a server behind them. */
final class TestEndpoints {
    private TestEndpoints() {}

    /** One for each weight, with the addresses 10.0.0.0, 10.0.0.1 and so on. */
    static List<Endpoint> withWeights(int... weights) {
        List<Endpoint> endpoints = new ArrayList<>();
        for (int i = 0; i < weights.length; i++) {
            InetSocketAddress address = new InetSocketAddress("10.0." + i / 256 + "." + i % 256, 8080);
            EndpointState state = new EndpointState(new EndpointCounters("app", "b" + i, 1), null);
            endpoints.add(new Endpoint(
                    new EndpointKey("app", address, "m" + i), weights[i], state, "", null, "", Optional.empty()));
        }
        return endpoints;
    }

    /** Endpoints of the same weight. */
    static List<Endpoint> equal(int count) {
        int[] weights = new int[count];
        Arrays.fill(weights, 100);
        return withWeights(weights);
    }
}
