package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.HttpEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Sends more concurrent requests than the machine has local ports, and prints how many got a response. See {@link FewPortsTest}.
 */
final class FewPorts {
    static final int PORTS = 30;
    static final int REQUESTS = 2 * PORTS;

    /** Number of requests that wait for each other at the endpoint. The listening sockets need some of the ports. */
    private static final int TOGETHER = PORTS - 10;

    private FewPorts() {}

    public static void main(String[] arguments) throws Exception {
        CountDownLatch together = new CountDownLatch(TOGETHER);
        try (HttpEndpoint endpoint = HttpEndpoint.start(exchange -> {
                    together.countDown();
                    try {
                        together.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                    exchange.send(200, "served");
                });
                ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1))) {
            proxy.apply(SpecBuilder.webTo(endpoint.address()).build());
            InetSocketAddress address =
                    Objects.requireNonNull(proxy.boundListeners().get(SpecBuilder.WEB));
            int answered = 0;
            try (H2Client client = H2Client.connect(address)) {
                List<Integer> streams = new ArrayList<>();
                for (int i = 0; i < REQUESTS; i++) {
                    streams.add(client.get("a.test", "/"));
                }
                for (int stream : streams) {
                    answered += client.response(stream).status() == 200 ? 1 : 0;
                }
            }
            System.out.println("answered " + answered);
        }
    }
}
