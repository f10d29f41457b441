package io.scrimplb.app.routing.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.membership.AddressText;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServedRouteTest {
    private static final List<ListenerStatus> LISTENERS = List.of(
            new ListenerStatus(ListenPort.tcp(80), List.of(AddressText.parse("0.0.0.0:80")), "http", true),
            new ListenerStatus(ListenPort.tcp(443), List.of(AddressText.parse("0.0.0.0:443")), "https", true),
            new ListenerStatus(ListenPort.tcp(8080), List.of(AddressText.parse("0.0.0.0:8080")), "http", false),
            new ListenerStatus(ListenPort.tcp(5432), List.of(AddressText.parse("0.0.0.0:5432")), "tcp", true));

    @Test
    void routesAreShownAsClientsUseThem() {
        assertThat(ServedRoute.of(
                        TestRoutes.of(
                                ":443 shop.example.com/cart",
                                ":80 */",
                                ":8080 [2001:db8::1]/",
                                ":5432 tcp",
                                ":443 mail.example.com tls"),
                        LISTENERS))
                .containsExactly(
                        new ServedRoute("https://shop.example.com/cart", "443", true),
                        new ServedRoute("http://*/", "80", true),
                        new ServedRoute("http://[2001:db8::1]:8080/", "8080", false),
                        new ServedRoute("tcp://*:5432", "5432", true),
                        new ServedRoute("tls://mail.example.com:443", "443", true));
    }
}
