package io.scrimplb.app.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Host names of static applications while DNS answers change. */
class StaticBackendsTest {
    private static final Duration LOOKUP_PAUSE = Duration.ofSeconds(1);
    private static final Duration CONTAINER_WAIT = Duration.ofMillis(500);

    private final Map<String, List<String>> dns = new ConcurrentHashMap<>();
    private final List<List<StaticBackend>> changes = new ArrayList<>();
    private final ManualWorker timers = new ManualWorker();
    private final AddressRange containers = new AddressRange(at("172.18.0.1").getAddress(), 16);

    /** Runs the lookups. A test that replaces it makes them hang. */
    private Executor lookups = Runnable::run;

    private final StaticBackends backends = new StaticBackends(
            new WatchedHosts(
                    this::lookUp,
                    StaticBackends::chooseFamily,
                    address -> Optional.of(containers).filter(network -> network.contains(address)),
                    timers,
                    lookup -> lookups.execute(lookup),
                    lookup -> lookups.execute(lookup)),
            (name, address) -> true,
            changes::add);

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
        backends.useSoon(() -> shop(hosts));
        timers.runDue();
        return last();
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
            backends.useSoon(() -> List.of(shop("localhost").get(0).withPort(application.getLocalPort())));
            timers.runDue();

            assertThat(last()).containsExactly((InetSocketAddress) application.getLocalSocketAddress());
        }
    }

    @Test
    void aChangeOfTheNameIsPassedOnOnce() {
        dns.put("shop.test", List.of("192.0.2.1", "192.0.2.2"));
        use("shop.test");
        int before = changes.size();

        dns.put("shop.test", List.of("192.0.2.2", "192.0.2.1"));
        timers.advance(LOOKUP_PAUSE);
        assertThat(changes).as("another order is no change").hasSize(before);

        dns.put("shop.test", List.of("192.0.2.3"));
        timers.advance(LOOKUP_PAUSE);
        timers.advance(LOOKUP_PAUSE);
        assertThat(changes).hasSize(before + 1);
        assertThat(last()).containsExactly(at("192.0.2.3"));
    }

    @Test
    void theLastAddressesStayInUseWhileTheNameIsNotFound() {
        dns.put("shop.test", List.of("192.0.2.1"));
        use("shop.test");
        int before = changes.size();
        dns.clear();

        timers.advance(LOOKUP_PAUSE);

        assertThat(changes).hasSize(before);
        assertThat(use("shop.test")).as("after a reload").containsExactly(at("192.0.2.1"));
    }

    @ParameterizedTest
    @CsvSource({"shop, 192.0.2.1", "shop, 172.18.0.2", "shop.web, 172.18.0.2"})
    void aNameThatMayBeAContainersLosesItsAddressWithItsAnswer(String name, String address) {
        dns.put(name, List.of(address));
        assertThat(use(name)).containsExactly(at(address));

        dns.clear();
        timers.advance(LOOKUP_PAUSE);
        assertThat(last()).singleElement().matches(InetSocketAddress::isUnresolved);

        dns.put(name, List.of(address));
        timers.advance(LOOKUP_PAUSE);
        assertThat(last()).containsExactly(at(address));
    }

    @Test
    void whileLookupsHangOnlyAnAddressOnAContainerNetworkIsGivenUp() {
        dns.put("shop", List.of("172.18.0.2"));
        dns.put("nas", List.of("192.0.2.1"));
        use("shop", "nas");
        List<Runnable> hanging = new ArrayList<>();
        lookups = hanging::add;

        timers.advance(LOOKUP_PAUSE.plus(CONTAINER_WAIT));
        assertThat(last()).filteredOn(address -> !address.isUnresolved()).containsExactly(at("192.0.2.1"));

        timers.advance(Duration.ofMinutes(1));
        assertThat(hanging).as("one lookup for each name").hasSize(2).allSatisfy(Runnable::run);
        timers.runDue();
        assertThat(last()).containsExactly(at("172.18.0.2"), at("192.0.2.1"));
    }

    @Test
    void aSlowLookupKeepsTheAddressOfAContainerForHalfASecond() {
        dns.put("shop", List.of("172.18.0.2"));
        use("shop");
        List<Runnable> hanging = new ArrayList<>();
        lookups = hanging::add;
        for (int millis = 0; millis < 2_000 && hanging.isEmpty(); millis++) {
            timers.advance(Duration.ofMillis(1));
        }

        timers.advance(CONTAINER_WAIT.minusMillis(2));
        assertThat(last()).containsExactly(at("172.18.0.2"));

        timers.advance(Duration.ofMillis(2));
        assertThat(last()).allMatch(InetSocketAddress::isUnresolved);
    }

    @Test
    void aSlowNameDoesNotDelayTheOthers() {
        var answered = new CompletableFuture<Boolean>();
        var latest = new AtomicReference<List<InetSocketAddress>>(List.of());
        String[] names = IntStream.range(0, 100)
                .mapToObj(i -> i < 20 ? "slow" + i : "slow" + i + ".test")
                .toArray(String[]::new);
        names[10] = "shop";
        dns.put("shop", List.of("192.0.2.1"));
        try (var tested = new StaticBackends(
                name -> name.equals("shop") || answered.join() ? lookUp(name) : null,
                (name, address) -> true,
                applications -> latest.set(applications.get(0).addresses()))) {
            tested.use(() -> shop("shop"));
            tested.useSoon(() -> shop(names));
            await().until(() -> latest.get().contains(at("192.0.2.1")));
            dns.put("shop", List.of("192.0.2.2"));
            await().until(() -> latest.get().contains(at("192.0.2.2")));
        } finally {
            answered.complete(true);
        }
    }

    @Test
    void aNameThatIsFoundLaterIsUsed() {
        assertThat(use("shop.test").get(0).isUnresolved()).isTrue();

        dns.put("shop.test", List.of("192.0.2.1"));
        timers.advance(LOOKUP_PAUSE);

        assertThat(last()).containsExactly(at("192.0.2.1"));
    }

    @Test
    void aFullHeapDoesNotEndTheLookUps() {
        AtomicInteger calls = new AtomicInteger();
        var latest = new AtomicReference<List<InetSocketAddress>>(List.of());
        dns.put("shop.test", List.of("192.0.2.1"));
        try (var tested = new StaticBackends(
                name -> {
                    if (calls.incrementAndGet() == 1) {
                        throw new OutOfMemoryError("in a test");
                    }
                    return lookUp(name);
                },
                (name, address) -> true,
                applications -> latest.set(applications.get(0).addresses()))) {
            tested.use(() -> shop("shop.test"));
            await().until(() -> latest.get().contains(at("192.0.2.1")));
        }
    }
}
