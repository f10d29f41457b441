package io.scrimplb.app.acme.order;

import static io.scrimplb.app.acme.order.SimulatedOrders.FOREIGN;
import static io.scrimplb.app.acme.order.SimulatedOrders.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.order.PreflightCheck.Outcome;
import io.scrimplb.app.acme.order.SimulatedOrders.Finding;
import io.scrimplb.membership.Claims;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Our own check and our own records may delay an order, but never prevent it. */
class CheckIsAdviceTest {
    private static final String HOST = "shop.example.com";
    private static final String OTHER_HOST = "wiki.example.com";
    private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

    /** The longest time between two checks: ten minutes, and a quarter of that as jitter. */
    private static final Duration NEXT_CHECK = Duration.ofSeconds(750);

    private static final Finding PORT_80_CLOSED = new Finding(Outcome.NOBODY, "no answer in time", List.of(OWN));

    /** The ways in which a check is negative. */
    enum Negative {
        FOREIGN_ADDRESS(Finding.WRONG, AcmeConfig.Challenge.AUTO, "not one of the load balancers"),
        FOREIGN_ADDRESS_WITH_ALPN(Finding.WRONG, AcmeConfig.Challenge.TLS_ALPN_01, "not one of the load balancers"),
        NO_ADDRESS(Finding.UNRESOLVABLE, AcmeConfig.Challenge.AUTO, "has no address in DNS; check the spelling"),
        OLD_IPV6_ADDRESS(
                new Finding(Outcome.OURS, "", List.of(OWN, "2001:db8::9")),
                AcmeConfig.Challenge.AUTO,
                "not one of the load balancers"),
        ANOTHER_SERVER(
                new Finding(Outcome.OTHER, "status 404", List.of(OWN)),
                AcmeConfig.Challenge.HTTP_01,
                "another server answers"),
        CLOSED_PORT(PORT_80_CLOSED, AcmeConfig.Challenge.HTTP_01, "cannot be reached"),
        NO_TXT_RECORD(Finding.RIGHT, AcmeConfig.Challenge.DNS_01, "does not have the TXT record");

        private final Finding finding;
        private final AcmeConfig.Challenge challenge;
        private final String explanation;

        Negative(Finding finding, AcmeConfig.Challenge challenge, String explanation) {
            this.finding = finding;
            this.challenge = challenge;
            this.explanation = explanation;
        }
    }

    @TempDir
    Path directory;

    private SimulatedOrders balancer;
    private SimulatedAuthority authority;

    @BeforeEach
    void start() throws IOException {
        balancer = new SimulatedOrders(directory);
        authority = balancer.authority;
        balancer.start();
    }

    @AfterEach
    void end() {
        balancer.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {OWN, "192.168.1.5", "172.18.0.2"})
    void aNameThatPointsIntoALanIsToldToUseAWildcard(String ownAddress) {
        balancer.ownAddresses = Set.of(SimulatedOrders.ip(ownAddress));
        balancer.start();
        authority.validates = (host, type) -> false;
        balancer.serve(HOST, new Finding(Outcome.OURS, "", List.of("192.168.1.5")));
        balancer.serve("nas.example.com", new Finding(Outcome.NOBODY, "no answer", List.of("192.168.1.5")));
        balancer.serve(OTHER_HOST, Finding.WRONG);

        balancer.runDueOrders();

        assertThat(balancer.status(HOST)).contains("points into a LAN", "use a wildcard certificate");
        assertThat(balancer.status("nas.example.com")).contains("use a wildcard certificate");
        assertThat(balancer.status(OTHER_HOST)).doesNotContain("wildcard");
    }

    /** A public address counts too, because the next lookup of the name may give another one. */
    @ParameterizedTest
    @ValueSource(
            strings = {"169.254.169.254", "10.0.0.5", "127.0.0.1", "fd00:ec2::254", "64:ff9b::a00:5", FOREIGN, OWN})
    void theDomainOfALimitedBackendIsOrderedAndRenewedWithoutOurRequest(String address) {
        authority.validates = (host, type) -> true;
        balancer.rights = new Claims(List.of(HOST), List.of());
        balancer.serve(HOST, new Finding(Outcome.OTHER, "status 404", List.of(address)));

        balancer.runDueOrders();
        assertThat(balancer.fetched).isEmpty();
        assertThat(balancer.certificate(HOST)).isPresent();

        balancer.skip(Duration.ofDays(64));
        balancer.runDueOrders();
        assertThat(balancer.fetched).isEmpty();
        assertThat(balancer.certificate(HOST).orElseThrow().notBefore()).isEqualTo(balancer.now());
    }

    @Test
    void theOperatorsOwnDomainIsCheckedAtAPrivateAddressToo() {
        balancer.serve(HOST, new Finding(Outcome.OURS, "", List.of("10.0.0.5")));
        balancer.runDueOrders();
        assertThat(balancer.fetched).contains(HOST);
    }

    @Test
    void aProxyThatRedirectsOurRequestDelaysNeitherTheFirstOrderNorTheRenewal() {
        authority.validates = (host, type) -> type.equals("http-01");
        balancer.serve(HOST, Finding.REDIRECT);

        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST)).isPresent();

        balancer.skip(Duration.ofDays(64));
        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST).orElseThrow().notBefore()).isEqualTo(balancer.now());
    }

    @Test
    void theAddressOfALoadBalancerThatWasShutDownDoesNotDelayAnOrder() {
        authority.validates = (host, type) -> true;
        balancer.serve(HOST, new Finding(Outcome.OURS, "", List.of(OWN, FOREIGN)));
        balancer.serve(OTHER_HOST, new Finding(Outcome.NOBODY, "no answer in time", List.of(FOREIGN, OWN)));

        balancer.runDueOrders();

        assertThat(balancer.certificate(HOST)).isPresent();
        assertThat(balancer.certificate(OTHER_HOST)).isPresent();
    }

    @Test
    void anOrderAfterAnInconclusiveCheckIsRepeatedWithinMinutes() {
        balancer.serve(HOST, Finding.REDIRECT);
        balancer.runDueOrders();
        assertThat(balancer.status(HOST)).contains("status 301", "the CA says unauthorized");

        authority.validates = (host, type) -> type.equals("http-01");
        balancer.pass(Duration.ofMinutes(3));

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @ParameterizedTest
    @EnumSource
    void aNegativeCheckThatIsWrongDelaysTheCertificateByLessThanTenMinutes(Negative negative) {
        authority.validates = (host, type) -> true;
        serve(negative);

        balancer.pass(Duration.ofMinutes(1));
        assertThat(authority.validations).isEmpty();
        assertThat(balancer.status(HOST)).contains(negative.explanation);

        balancer.pass(Duration.ofMinutes(9));
        assertThat(balancer.certificate(HOST)).isPresent();
        assertThat(balancer.status(HOST)).doesNotContain(negative.explanation);
    }

    @ParameterizedTest
    @EnumSource
    @Tag(Part.SLOW)
    void aNegativeCheckThatIsRightLeadsToOneValidationADayAndStaysInTheStatus(Negative negative) {
        serve(negative);

        balancer.pass(TEN_MINUTES);
        assertThat(authority.validations).hasSize(1);
        for (int day = 1; day <= 2; day++) {
            for (int check = 0; check < 4; check++) {
                balancer.skip(Duration.ofHours(5).plusMinutes(50));
                balancer.start();
                balancer.runDueOrders();
            }
            assertThat(authority.validations).hasSize(day);
            assertThat(balancer.status(HOST)).contains(negative.explanation, "the CA says unauthorized");

            balancer.pass(Duration.ofMinutes(50));
            assertThat(authority.validations).hasSize(day + 1);
            assertThat(balancer.status(HOST)).contains(negative.explanation);
        }
    }

    @Test
    void theDailyOrdersTryBothPorts() {
        authority.validates = (host, type) -> type.equals("tls-alpn-01");
        balancer.serve(HOST, Finding.UNRESOLVABLE);
        balancer.pass(TEN_MINUTES);

        balancer.skip(Duration.ofDays(1));
        balancer.runDueOrders();

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void behindNatAnotherServerOnPort80LeadsToOneOrderForEachPortAndThenToOneADay() {
        balancer.ownAddresses = Set.of(SimulatedOrders.ip("10.0.0.5"));
        balancer.serve(HOST, Finding.WRONG);
        balancer.serve(OTHER_HOST, Finding.WRONG);
        authority.validates = (host, type) -> host.equals(OTHER_HOST) && type.equals("tls-alpn-01");

        balancer.pass(Duration.ofSeconds(20));
        assertThat(balancer.certificate(OTHER_HOST)).isPresent();

        balancer.pass(TEN_MINUTES);
        balancer.pass(Duration.ofHours(3));
        assertThat(authority.orders(HOST)).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSED_PORT", "ANOTHER_SERVER"})
    void aProblemWithBothPortsStaysInTheStatusAndLeavesTheCaWillingToValidateAfterTheRepair(Negative negative) {
        balancer.serve(HOST, negative.finding);
        for (int step = 0; step < 100; step++) {
            balancer.runDueOrders();
            assertThat(balancer.status(HOST)).contains(negative.explanation);
            balancer.skip(Duration.ofSeconds(15));
        }
        assertThat(authority.validations).hasSize(2);

        repair();
        balancer.pass(NEXT_CHECK);

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aHostWithOnlyPort443OpenIsOrderedAndRenewedWithinMinutesEvenNearTheEnd() {
        authority.validates = (host, type) -> type.equals("tls-alpn-01");
        balancer.serve(HOST, PORT_80_CLOSED);
        balancer.pass(Duration.ofSeconds(20));
        assertThat(balancer.certificate(HOST)).isPresent();

        for (int days : List.of(64, 89)) {
            balancer.skip(Duration.ofDays(days));
            Instant due = balancer.now();
            balancer.pass(Duration.ofMinutes(5));
            assertThat(balancer.certificate(HOST).orElseThrow().notBefore()).isAfterOrEqualTo(due);
        }
    }

    @Test
    void anOldServerThatRedirectsIsNamedInTheStatus() {
        balancer.serve(HOST, Finding.REDIRECT);

        balancer.runDueOrders();

        assertThat(balancer.status(HOST)).contains("resolves to " + FOREIGN, "check the DNS record");
    }

    @Test
    void manyWrongNamesDoNotDelayOneThatIsRepairedBehindAProxy() {
        serveWrongNames(24);
        balancer.serve(HOST, Finding.UNRESOLVABLE);
        balancer.runDueOrders();
        balancer.skip(TEN_MINUTES);
        balancer.runDueOrders();
        assertThat(authority.orderCount()).isEqualTo(25);

        authority.validates = (host, type) -> host.equals(HOST);
        balancer.serve(HOST, Finding.REDIRECT);
        balancer.skip(Duration.ofMinutes(2));
        balancer.runDueOrders();

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void anOperatorGetsOneOrderAlthoughWrongNamesHaveUsedUpTheirShare() {
        serveWrongNames(24);
        balancer.serve(HOST, Finding.UNRESOLVABLE);
        balancer.runDueOrders();
        balancer.skip(TEN_MINUTES);
        balancer.runDueOrders();

        balancer.tryAgain(HOST);
        for (int check = 0; check < 3; check++) {
            balancer.skip(TEN_MINUTES);
            balancer.runDueOrders();
        }

        assertThat(authority.orders(HOST)).hasSize(2);
    }

    @Test
    void aRenewalIsDelayedByLessThanTenMinutesAndNotAtAllNearTheEnd() {
        authority.validates = (host, type) -> true;
        Instant now = balancer.now();
        var signer = new SampleAuthority();
        balancer.state().add(signer.issue(HOST, now.minus(Duration.ofDays(70)), now.plus(Duration.ofDays(20))));
        balancer.state().add(signer.issue(OTHER_HOST, now.minus(Duration.ofDays(89)), now.plus(Duration.ofDays(1))));
        balancer.serve(HOST, Finding.WRONG);
        balancer.serve(OTHER_HOST, Finding.WRONG);

        balancer.pass(TEN_MINUTES);

        assertThat(authority.orders(OTHER_HOST)).containsExactly(now);
        assertThat(balancer.certificate(HOST).orElseThrow().notBefore()).isAfter(now);
    }

    @Test
    void aDomainThatHasMovedAwayIsOrderedOnceADayEvenAfterItsCertificateHasExpired() {
        Instant now = balancer.now();
        balancer.state().add(new SampleAuthority().issue(HOST, now.minus(Duration.ofDays(91)), now.minusSeconds(1)));
        balancer.serve(HOST, Finding.WRONG);

        balancer.pass(Duration.ofHours(2));

        assertThat(authority.orders(HOST)).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"FOREIGN_ADDRESS", "NO_ADDRESS", "ANOTHER_SERVER"})
    void aRepairIsNoticedByTheNextCheckAfterAFailedOrder(Negative negative) {
        serve(negative);
        balancer.pass(TEN_MINUTES);
        assertThat(authority.validations).hasSize(1);

        repair();
        balancer.pass(NEXT_CHECK);

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void ordersAfterInconclusiveChecksLeaveTheCaWillingToValidateARepairedName() {
        balancer.serve(HOST, Finding.REDIRECT);
        for (int minute = 0; minute < 10; minute++) {
            balancer.tryAgain(HOST);
            balancer.runDueOrders();
            balancer.skip(Duration.ofMinutes(1));
        }
        assertThat(authority.validations).hasSize(HostRecord.MAX_FAILURES - 1);

        repair();
        balancer.pass(NEXT_CHECK);

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void theDailyOrdersDoNotLengthenThePauseAfterARepair() {
        balancer.serve(HOST, Finding.WRONG);
        for (int day = 0; day < 6; day++) {
            balancer.runDueOrders();
            balancer.skip(Duration.ofHours(25));
        }
        assertThat(authority.validations).hasSize(5);

        // The CA still has the old address in its cache.
        balancer.serve(HOST, Finding.RIGHT);
        balancer.runDueOrders();
        repair();
        balancer.pass(Duration.ofSeconds(80));

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void anOperatorCanAskTheCaBeforeTheDayIsOver() {
        balancer.serve(HOST, Finding.WRONG);
        balancer.pass(Duration.ofMinutes(20));
        authority.validates = (host, type) -> true;

        balancer.tryAgain(HOST);
        balancer.pass(Duration.ofMinutes(1));

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aRateLimitForAWrongNameDelaysNoOtherName() {
        authority.rateLimited = true;
        balancer.serve(HOST, Finding.WRONG);
        balancer.runDueOrders();
        balancer.skip(TEN_MINUTES);
        balancer.runDueOrders();
        assertThat(balancer.status(HOST)).contains("rateLimited");

        authority.rateLimited = false;
        authority.validates = (host, type) -> true;
        balancer.serve(OTHER_HOST, Finding.RIGHT);
        balancer.runDueOrders();

        assertThat(balancer.certificate(OTHER_HOST)).isPresent();
    }

    @Test
    void anOutageOfTheCaDoesNotUseUpTheOrderOfTheDay() {
        authority.down = true;
        balancer.serve(HOST, Finding.WRONG);
        balancer.pass(Duration.ofHours(2));

        authority.down = false;
        authority.validates = (host, type) -> true;
        balancer.pass(NEXT_CHECK);

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void restartsDoNotPostponeTheOrder() {
        authority.validates = (host, type) -> true;
        balancer.serve(HOST, Finding.WRONG);

        for (int start = 0; start < 20; start++) {
            balancer.start();
            balancer.runDueOrders();
            balancer.skip(Duration.ofSeconds(30));
        }

        assertThat(authority.orders(HOST)).hasSize(1);
        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aCrashDuringEachValidationNeitherFloodsTheCaNorEndsTheOrders(@TempDir Path copy) throws IOException {
        Path ledger = directory.resolve("ledger.json");
        Path atCrash = copy.resolve("ledger.json");
        authority.validates = (host, type) -> {
            try {
                Files.copy(ledger, atCrash);
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return false;
        };
        balancer.serve(HOST, Finding.WRONG);

        for (int start = 0; start < 40; start++) {
            balancer.runDueOrders();
            if (Files.exists(atCrash)) {
                Files.delete(ledger);
                Files.move(atCrash, ledger);
            }
            balancer.skip(Duration.ofSeconds(30));
            balancer.start();
        }

        assertThat(authority.orders(HOST)).hasSizeBetween(2, HostRecord.MAX_FAILURES);
    }

    @Test
    void aDiskThatCannotBeWrittenOrdersNothingUntilItIsRepaired() throws IOException {
        Path obstacle = makeDiskUnwritable();
        repair();
        for (int start = 0; start < 8; start++) {
            balancer.start();
            balancer.runDueOrders();
            balancer.skip(Duration.ofHours(1));
            balancer.runDueOrders();
        }
        assertThat(authority.orders(HOST)).isEmpty();
        assertThat(balancer.status(HOST)).contains("cannot be written");

        Files.delete(obstacle);
        balancer.state().saveAgain();
        balancer.pass(NEXT_CHECK);

        assertThat(file()).exists();
    }

    @Test
    void aDiskThatCannotBeWrittenDoesNotPreventARenewalNearTheEnd() throws IOException {
        makeDiskUnwritable();
        balancer.start();
        Instant now = balancer.now();
        balancer.state().add(new SampleAuthority().issue(HOST, now.minus(Duration.ofDays(89)), now.plusSeconds(3_600)));
        balancer.serve(HOST, Finding.REDIRECT);
        balancer.serve(OTHER_HOST, Finding.RIGHT);
        balancer.runDueOrders();

        // The host is now in dispute, so its turn comes after that of the other host.
        authority.validates = (host, type) -> true;
        balancer.skip(NEXT_CHECK);
        balancer.runDueOrders();

        assertThat(balancer.certificate(HOST).orElseThrow().notBefore()).isAfter(now);
        assertThat(authority.orders(OTHER_HOST)).isEmpty();
    }

    @Test
    void aCertificateWhoseFileIsDeletedOrDamagedIsOrderedAgainAtOnce() throws IOException {
        repair();
        balancer.runDueOrders();

        Files.delete(file());
        balancer.start();
        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST)).isPresent();

        Files.writeString(file(), "damaged");
        balancer.start();
        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aFileThatIsDeletedWhileWeRunIsWrittenAgain() throws IOException {
        repair();
        balancer.runDueOrders();

        Files.delete(file());
        balancer.state().saveAgain();
        balancer.start();

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aDiskThatLosesTheFileEveryTimeGetsFourCertificatesAWeekAndAnExplanation() throws IOException {
        repair();
        for (int start = 0; start < 4 * 10; start++) {
            Files.deleteIfExists(file());
            balancer.start();
            balancer.runDueOrders();
            if (balancer.certificate(HOST).isEmpty()) {
                assertThat(balancer.status(HOST)).contains("has been lost", "tried again at");
            }
            balancer.skip(Duration.ofHours(6));
        }

        List<Instant> orders = authority.orders(HOST);
        assertThat(orders).hasSizeGreaterThan(4);
        for (int i = 4; i < orders.size(); i++) {
            assertThat(Duration.between(orders.get(i - 4), orders.get(i))).isGreaterThanOrEqualTo(Duration.ofDays(7));
        }

        Files.deleteIfExists(file());
        balancer.start();
        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST)).isEmpty();
        balancer.tryAgain(HOST);
        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST)).as("after the operator asked").isPresent();
    }

    @Test
    @Tag(Part.SLOW)
    void hundredsOfWrongNamesDelayNeitherANewNameNorARenewal() {
        authority.validates = (host, type) -> !host.startsWith("wrong");
        serveWrongNames(300);
        balancer.runDueOrders();
        balancer.skip(TEN_MINUTES);
        balancer.runDueOrders();
        assertThat(authority.orderCount()).isBetween(25, 50);

        Instant now = balancer.now();
        balancer.state().add(new SampleAuthority().issue(HOST, now.minus(Duration.ofDays(89)), now.plusSeconds(3_600)));
        balancer.serve(HOST, Finding.WRONG);
        balancer.serve(OTHER_HOST, Finding.RIGHT);
        balancer.serve("proxied.example.com", Finding.REDIRECT);
        balancer.runDueOrders();

        assertThat(List.of(HOST, OTHER_HOST, "proxied.example.com"))
                .allSatisfy(host -> assertThat(authority.orders(host)).containsExactly(now));
    }

    private void serveWrongNames(int count) {
        for (int i = 0; i < count; i++) {
            balancer.serve("wrong" + i + ".example.com", Finding.UNRESOLVABLE);
        }
    }

    /** Returns the file that is in the way of the state directory from the next start. */
    private Path makeDiskUnwritable() throws IOException {
        Path obstacle = Files.createFile(directory.resolve("file"));
        balancer.directory = obstacle.resolve("below");
        return obstacle;
    }

    private Path file() {
        return balancer.directory.resolve("certificates").resolve(HOST + ".pem");
    }

    private void repair() {
        authority.validates = (host, type) -> true;
        balancer.serve(HOST, Finding.RIGHT);
    }

    private void serve(Negative negative) {
        balancer.challenge = negative.challenge;
        if (negative == Negative.NO_TXT_RECORD) {
            balancer.dns = Optional.of((name, value, permitted) -> new UnconfirmedRecord());
        }
        balancer.start();
        balancer.serve(HOST, negative.finding);
    }

    private static final class UnconfirmedRecord implements DnsSolver.Proof {
        @Override
        public void present() throws IOException {
            throw new IOException("the name server ns1.example.com does not have the TXT record");
        }

        @Override
        public void cleanup() {}
    }
}
