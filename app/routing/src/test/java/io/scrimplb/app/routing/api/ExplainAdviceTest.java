package io.scrimplb.app.routing.api;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.Explanation.Fate;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.seed.address.HostLookup;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

final class ExplainAdviceTest {
    private static final HostLookup EXISTS = host -> new InetAddress[] {InetAddress.getLoopbackAddress()};

    private static List<String> advice(String url, HostLookup lookup, Problem... problems) {
        return advice(url, NEVER, lookup, problems);
    }

    private static List<String> advice(String url, Duration lookupLimit, HostLookup lookup, Problem... problems) {
        Status status = new Status(
                "1",
                "lb",
                Duration.ZERO,
                false,
                1,
                List.of(),
                List.of(
                        new ApplicationStatus("blog", "http", TestRoutes.of(":443 blog.example.com/"), List.of(), null),
                        new ApplicationStatus("db", "tcp", TestRoutes.of(":5432 tcp"), List.of(), null)),
                List.of(),
                List.of(),
                List.of(problems),
                List.of());
        HypotheticalRequest request = HypotheticalRequest.of(url, "GET", List.of(), InetAddress.getLoopbackAddress());
        Explanation unknown = new Explanation(
                url,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                new Fate(Fate.Kind.ANSWERED, 404, "404", Optional.empty()),
                List.of());
        return new ExplainAdvice(() -> status, () -> RegistryStatus.EMPTY, lookup, lookupLimit).about(request, unknown);
    }

    @Test
    void aMisspeltHostLeadsToTheRightOne() {
        assertThat(advice("https://blgo.example.com/", EXISTS))
                .containsExactly("Did you mean blog.example.com? blog is served there.");
        assertThat(advice("https://something.else.test/", EXISTS)).isEmpty();
    }

    @Test
    void aRefusedDomainOrPortIsExplainedByTheProblemOfItsApplication() {
        Problem domain =
                TestProblems.of(Subject.application("shop"), "the domain shop.test is not allowed", Instant.EPOCH);
        Problem port = TestProblems.of(
                Subject.application("shop"), "port 2222 is outside allowed-listen-ports", Instant.EPOCH);
        Problem other =
                TestProblems.of(Subject.application("wiki"), "the domain my.shop.test is not allowed", Instant.EPOCH);

        assertThat(advice("https://shop.test/", EXISTS, domain, port, other))
                .containsExactly("Known problem: shop needs attention: the domain shop.test is not allowed");
        assertThat(advice("http://any.test:2222/", EXISTS, domain, port, other))
                .containsExactly("Known problem: shop needs attention: port 2222 is outside allowed-listen-ports");
    }

    @Test
    void aHostWithoutAnAddressIsNamedAndASlowNameServerIsNotWaitedFor() {
        assertThat(advice("https://wiki.test/", host -> {
                    throw new UnknownHostException(host);
                }))
                .singleElement()
                .asString()
                .startsWith("wiki.test has no address in DNS");

        CountDownLatch never = new CountDownLatch(1);
        assertThat(advice("https://wiki.test/", Duration.ofMillis(10), host -> {
                    try {
                        never.await();
                    } catch (InterruptedException e) {
                        throw new UnknownHostException(host);
                    }
                    return new InetAddress[0];
                }))
                .isEmpty();
        never.countDown();
    }
}
