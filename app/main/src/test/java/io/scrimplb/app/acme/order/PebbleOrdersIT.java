package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.order.AcmeBalancers.LoadBalancer;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Orders from a real authority, without the proxy. */
@Tag(Part.PROGRAMS)
class PebbleOrdersIT {
    private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(60);
    private static final String HOST = "shop.example.test";

    @TempDir
    Path directory;

    private final AcmeBalancers cluster = new AcmeBalancers();
    private final AcmeBalancers others = new AcmeBalancers();

    @AfterEach
    void end() throws Exception {
        cluster.close();
        others.close();
    }

    @Test
    void oneLoadBalancerOrdersAnotherAnswersAndBothGetTheCertificate() throws Exception {
        int http = RefusingAddress.portForLater();
        try (Pebble pebble = pebble(http, RefusingAddress.portForLater())) {
            pebble.root();
            LoadBalancer first = cluster.join(settings(pebble, "one", AcmeConfig.Challenge.AUTO, Optional.empty()));
            LoadBalancer second = cluster.join(settings(pebble, "two", AcmeConfig.Challenge.AUTO, Optional.empty()));
            // The authority only reaches the load balancer that does not order.
            cluster.answerHttp(http, second);

            first.service.setHosts(ofOperator(HOST));
            second.service.setHosts(ofOperator(HOST));

            await().atMost(HELLO_TIMEOUT).untilAsserted(() -> {
                assertThat(leaf(first)).as(pebble.log()).isPresent();
                assertThat(leaf(second)).isEqualTo(leaf(first));
            });
            LoadBalancer third = cluster.join(settings(pebble, "three", AcmeConfig.Challenge.AUTO, Optional.empty()));
            await().atMost(HELLO_TIMEOUT).until(() -> third.service.notReady().isEmpty());
            assertThat(leaf(third)).isEqualTo(leaf(first));
            assertThat(first.meters
                                    .addCounter(AcmeMetrics.ACME_ORDERS, "result", "issued")
                                    .doubleValue()
                            + second.meters
                                    .addCounter(AcmeMetrics.ACME_ORDERS, "result", "issued")
                                    .doubleValue())
                    .isEqualTo(1);
            assertThat(second.received).noneMatch(text -> text.contains("PRIVATE KEY"));
            assertThat(Security.getProvider("BC")).isNull();
        }
    }

    @Test
    void anOperatorRenewsACertificateAtALoadBalancerThatDoesNotOrder() throws Exception {
        int http = RefusingAddress.portForLater();
        try (Pebble pebble = pebble(http, RefusingAddress.portForLater())) {
            pebble.root();
            LoadBalancer first = cluster.join(settings(pebble, "one", AcmeConfig.Challenge.AUTO, Optional.empty()));
            LoadBalancer second = cluster.join(settings(pebble, "two", AcmeConfig.Challenge.AUTO, Optional.empty()));
            cluster.answerHttp(http, second);
            first.service.setHosts(ofOperator(HOST));
            second.service.setHosts(ofOperator(HOST));
            await().atMost(HELLO_TIMEOUT).until(() -> leaf(second).isPresent());
            Optional<X509Certificate> old = leaf(second);
            assertThat(second.service.renew(HOST).outcome()).isEqualTo(RenewalReply.Outcome.REFUSED);

            // Pebble's clock cannot be moved. Of two certificates that begin in the same second, neither is the newer
            // one.
            Instant nextSecond = old.orElseThrow().getNotBefore().toInstant().plusSeconds(1);
            await().atMost(HELLO_TIMEOUT).until(() -> Instant.now().isAfter(nextSecond));
            cluster.ahead = EarlyRenewals.LEAST_AGE.plusMinutes(1);
            assertThat(second.service.renew(HOST).message()).contains("is being ordered");

            await().atMost(HELLO_TIMEOUT).untilAsserted(() -> {
                assertThat(leaf(first)).as(pebble.log()).isPresent().isNotEqualTo(old);
                assertThat(leaf(second)).isEqualTo(leaf(first));
            });
        }
    }

    @Test
    void anotherLoadBalancerResumesTheOrderOfOneThatDied() throws Exception {
        int http = RefusingAddress.portForLater();
        try (Pebble pebble = pebble(http, RefusingAddress.portForLater())) {
            pebble.root();
            LoadBalancer first = cluster.join(settings(pebble, "one", AcmeConfig.Challenge.AUTO, Optional.empty()));
            LoadBalancer second = cluster.join(settings(pebble, "two", AcmeConfig.Challenge.AUTO, Optional.empty()));
            cluster.answerHttp(http, second);
            first.service.setHosts(ofOperator(HOST));
            second.service.setHosts(ofOperator(HOST));
            await().atMost(HELLO_TIMEOUT).until(() -> pebble.log().contains("Pulled a task"));

            cluster.kill(first);

            await().atMost(HELLO_TIMEOUT)
                    .untilAsserted(() -> assertThat(leaf(second))
                            .as(second.problems(HOST) + pebble.log())
                            .isPresent());
            assertThat(pebble.log()).as("one account").doesNotContain("There are now 2 accounts");
            assertThat(pebble.log()).as("one order").doesNotContain("There are now 2 orders");
        }
    }

    @Test
    void tlsAlpnAndDnsChallengesWorkAndAFailureIsInTheStatus() throws Exception {
        int tls = RefusingAddress.portForLater();
        try (Pebble pebble = pebble(RefusingAddress.portForLater(), tls)) {
            pebble.root();
            LoadBalancer loadBalancer =
                    cluster.join(settings(pebble, "one", AcmeConfig.Challenge.TLS_ALPN_01, Optional.of(pebble.hook())));
            LoadBalancer hopeless =
                    others.join(settings(pebble, "two", AcmeConfig.Challenge.HTTP_01, Optional.empty()));
            cluster.answerAlpn(tls, loadBalancer);

            loadBalancer.service.setHosts(ofOperator(HOST, "*.wild.test"));
            hopeless.service.setHosts(ofOperator("nobody.test", "127.9.9.9", "single"));

            await().atMost(HELLO_TIMEOUT).untilAsserted(() -> {
                assertThat(leaf(loadBalancer))
                        .as(loadBalancer.problems(HOST) + pebble.log())
                        .isPresent();
                assertThat(loadBalancer.certificate("*.wild.test"))
                        .as(loadBalancer.problems("*.wild.test") + pebble.log())
                        .isPresent();
                assertThat(hopeless.problems("nobody.test"))
                        .singleElement()
                        .asString()
                        .containsSubsequence("check the spelling", "the CA says ")
                        .contains("tried again at ")
                        .doesNotContain("\n");
            });
            assertThat(hopeless.meters
                            .addCounter(AcmeMetrics.ACME_ORDERS, "result", "failed")
                            .doubleValue())
                    .isEqualTo(1);
            assertThat(pebble.log()).doesNotContain("127.9.9.9").doesNotContain("single");
        }
    }

    @Test
    void theRecordOfAnOrderThatWasStoppedDuringItsValidationIsRemoved() throws Exception {
        try (Pebble pebble = pebble(RefusingAddress.portForLater(), RefusingAddress.portForLater())) {
            pebble.root();
            Path said = Files.createFile(directory.resolve("said"));
            Path hook = Files.writeString(
                    directory.resolve("noting-hook"),
                    "#!/bin/sh\necho $1 >>" + said + "\nexec " + pebble.hook() + " \"$@\"\n");
            Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
            AcmeSettings settings = settings(pebble, "one", AcmeConfig.Challenge.DNS_01, Optional.of(hook));
            LoadBalancer stopped = cluster.join(settings);
            stopped.service.setHosts(ofOperator(HOST));
            await().atMost(HELLO_TIMEOUT).until(() -> pebble.log().contains("Pulled a task"));
            cluster.kill(stopped);
            await().atMost(HELLO_TIMEOUT).until(() -> pebble.log().contains("set VALID"));

            LoadBalancer restarted = others.join(settings);
            restarted.service.setHosts(ofOperator(HOST));

            await().atMost(HELLO_TIMEOUT).until(() -> leaf(restarted).isPresent());
            assertThat(Files.readAllLines(said)).startsWith("present").endsWith("cleanup");
        }
    }

    @Test
    void aRecordThatCannotBeConfirmedDoesNotPreventARenewalNearTheEnd() throws Exception {
        try (Pebble pebble = pebble(RefusingAddress.portForLater(), RefusingAddress.portForLater())) {
            pebble.root();
            Path hook = Files.writeString(
                    directory.resolve("doubting-hook"), "#!/bin/sh\n" + pebble.hook() + " \"$@\"\nexit 1\n");
            Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
            AcmeSettings settings = settings(pebble, "one", AcmeConfig.Challenge.DNS_01, Optional.of(hook));
            Instant now = Instant.now();
            var state = new AcmeState(
                    new StateDirectory(settings.state()).below("acme").below(settings.authorityName()),
                    Clock.systemUTC());
            state.add(new SampleAuthority().issue(HOST, now.minus(Duration.ofDays(89)), now.plus(Duration.ofDays(1))));
            state.close();
            LoadBalancer loadBalancer = cluster.join(settings);
            X509Certificate old = leaf(loadBalancer).orElseThrow();

            loadBalancer.service.setHosts(ofOperator(HOST));

            await().atMost(HELLO_TIMEOUT).until(() -> !leaf(loadBalancer).equals(Optional.of(old)));
        }
    }

    @Test
    void aStoppedOrderLeavesItsDnsRecordToTheNextLoadBalancer() throws Exception {
        Path said = Files.createFile(directory.resolve("said"));
        Path hook = Files.writeString(
                directory.resolve("slow-hook"),
                "#!/bin/sh\necho $1 >>" + said + "\nif [ $1 = present ]; then exec sleep 300; fi\n");
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
        try (Pebble pebble = pebble(RefusingAddress.portForLater(), RefusingAddress.portForLater())) {
            pebble.root();
            LoadBalancer first = cluster.join(settings(pebble, "one", AcmeConfig.Challenge.DNS_01, Optional.of(hook)));
            first.service.setHosts(ofOperator(HOST));
            await().atMost(HELLO_TIMEOUT).until(() -> Files.readString(said).contains("present"));

            cluster.kill(first);

            assertThat(said).hasContent("present");
        }
    }

    private static Map<String, Claims> ofOperator(String... hosts) {
        return Stream.of(hosts).collect(Collectors.toMap(host -> host, host -> Claims.UNLIMITED));
    }

    private Pebble pebble(int http, int tls) throws Exception {
        return Pebble.startOrSkip(
                directory, List.of(), "127.0.0.1", new Pebble.Validation(http, tls), Duration.ofDays(90), "127.0.0.1");
    }

    private static Optional<X509Certificate> leaf(LoadBalancer loadBalancer) {
        return loadBalancer.certificate(HOST).map(CertificateSpec::chain).map(chain -> chain.get(0));
    }

    private AcmeSettings settings(Pebble pebble, String name, AcmeConfig.Challenge challenge, Optional<Path> hook) {
        return new AcmeSettings(
                Optional.empty(),
                pebble.directoryUrl(),
                Optional.of(new PemTypes.Authorities(pebble.roots(), "")),
                true,
                anyHost -> hook.map(DnsHook::new),
                challenge,
                false,
                80,
                Optional.empty(),
                Optional.empty(),
                directory.resolve(name));
    }
}
