package io.scrimplb.app.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Host names of static applications while DNS answers change. */
class StaticBackendsTest {
    private final Map<String, List<String>> dns = new ConcurrentHashMap<>();
    private final List<List<StaticBackend>> changes = new ArrayList<>();
    private final StaticBackends backends = new StaticBackends(this::lookUp, changes::add);

    private InetAddress[] lookUp(String name) throws UnknownHostException {
        List<String> found = dns.get(name);
        if (found == null) {
            throw new UnknownHostException(name);
        }
        return found.stream()
                .map(literal -> IpLiteral.parse(literal).orElseThrow())
                .toArray(InetAddress[]::new);
    }

    @AfterEach
    void close() {
        backends.close();
    }

    private List<InetSocketAddress> use(String... hosts) {
        return backends.use(() -> shop(hosts)).get(0).addresses();
    }

    private static List<Application> shop(String... hosts) {
        return Arrays.stream(hosts)
                .map(host -> Application.named("shop").at(8080, NamedEndpoint.of(host, host)))
                .toList();
    }

    private List<InetSocketAddress> last() {
        return changes.get(changes.size() - 1).get(0).addresses();
    }

    private static InetSocketAddress at(String literal) {
        return new InetSocketAddress(literal, 8080);
    }

    @Test
    void allAddressesOfANameAreUsed() {
        dns.put("shop.test", List.of("192.0.2.2", "192.0.2.1"));

        assertThat(use("shop.test", "192.0.2.9")).containsExactly(at("192.0.2.1"), at("192.0.2.2"), at("192.0.2.9"));
    }

    @Test
    void theAddressFamilyAtWhichTheApplicationListensIsUsed() throws Exception {
        dns.put("localhost", List.of("::1", "127.0.0.1"));
        try (var application = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            backends.use(() -> List.of(shop("localhost").get(0).withPort(application.getLocalPort())));

            assertThat(last()).containsExactly((InetSocketAddress) application.getLocalSocketAddress());
        }
    }

    @Test
    void aChangeOfTheNameIsPassedOnOnce() {
        dns.put("shop.test", List.of("192.0.2.1", "192.0.2.2"));
        use("shop.test");
        int before = changes.size();

        dns.put("shop.test", List.of("192.0.2.2", "192.0.2.1"));
        backends.lookUp();
        assertThat(changes).as("another order is no change").hasSize(before);

        dns.put("shop.test", List.of("192.0.2.3"));
        backends.lookUp();
        backends.lookUp();
        assertThat(changes).hasSize(before + 1);
        assertThat(last()).containsExactly(at("192.0.2.3"));
    }

    @Test
    void theLastAddressesStayInUseWhileTheNameIsNotFound() {
        dns.put("shop.test", List.of("192.0.2.1"));
        use("shop.test");
        int before = changes.size();
        dns.clear();

        backends.lookUp();

        assertThat(changes).hasSize(before);
        assertThat(use("shop.test")).as("after a reload").containsExactly(at("192.0.2.1"));
    }

    @Test
    void aNameThatIsFoundLaterIsUsed() {
        assertThat(use("shop.test").get(0).isUnresolved()).isTrue();

        dns.put("shop.test", List.of("192.0.2.1"));
        backends.lookUp();

        assertThat(last()).containsExactly(at("192.0.2.1"));
    }

    @Test
    void aFullHeapDoesNotEndTheLookUps() {
        AtomicBoolean full = new AtomicBoolean();
        StaticBackends tested = new StaticBackends(
                name -> {
                    if (full.get()) {
                        throw new OutOfMemoryError("in a test");
                    }
                    return lookUp(name);
                },
                changes::add);
        dns.put("shop.test", List.of("192.0.2.1"));
        tested.use(() -> shop("shop.test"));
        full.set(true);

        tested.use(() -> shop("shop.test"));
        full.set(false);
        dns.put("shop.test", List.of("192.0.2.2"));
        tested.use(() -> shop("shop.test"));

        assertThat(last()).containsExactly(at("192.0.2.2"));
        tested.close();
    }
}
