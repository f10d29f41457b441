package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.certificates.TestCertificateAuthority;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.Member;
import io.scrimplb.seed.io.JsonBinding;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CertificateMonitorTest {
    private static final TestCertificateAuthority AUTHORITY = TestCertificateAuthority.root("test");
    private static final List<Member> SHARE = List.of(Simulation.member("lb1"));

    private final Map<String, X509Certificate> shown = new HashMap<>();
    private final List<String> asked = new ArrayList<>();
    private final List<String> probed = new ArrayList<>();
    private final CertificateMonitor certificates = new CertificateMonitor(
            asked::add,
            (server, name) -> {
                probed.add(name);
                if (!shown.containsKey(name)) {
                    throw new IOException("timed out");
                }
                return shown.get(name);
            },
            Runnable::run,
            Runnable::run);

    private void show(String name, int daysLeft, String host) {
        shown.put(name, AUTHORITY.issueFor(Duration.ofDays(daysLeft), host).leaf());
    }

    private static ArrayNode message(String... hosts) {
        ArrayNode names = JsonNodeFactory.instance.arrayNode();
        Stream.of(hosts).forEach(host -> names.addObject().put("host", host).put("port", 443));
        return names;
    }

    private static List<ServedName> read(ArrayNode names) {
        return JsonBinding.STANDARD
                .fromText("{\"names\":" + names + "}", ServedName.Listing.class)
                .names();
    }

    private void scan(long now, String... hosts) {
        certificates.poll(SHARE, now);
        certificates.receive("lb1", read(message(hosts)), now);
    }

    @Test
    void findsCertificatesThatExpireHaveExpiredOrAreForOtherNames() {
        show("good.test", 80, "good.test");
        show("any-name.wild.test", 80, "*.wild.test");
        show("soon.test", 2, "soon.test");
        show("old.test", -1, "old.test");
        show("wrong.test", 80, "good.test");

        scan(0, "good.test", "*.wild.test", "soon.test", "old.test", "wrong.test");

        assertThat(certificates.problems())
                .filteredOn(problem -> problem.object().equals("certificates of lb1@127.0.0.1:9999"))
                .map(Problem::details)
                .singleElement()
                .asString()
                .contains(
                        "soon.test:443: The certificate expires at",
                        "old.test:443: The certificate expired at",
                        "wrong.test:443: The certificate is for other names")
                .doesNotContain("good.test", "wild.test", "more");
    }

    @Test
    void aProblemEndsWithARenewalOrWithTheShareButNotWithAFailedScan() {
        show("a.test", 2, "a.test");
        scan(0, "a.test");
        shown.clear();
        scan(CertificateMonitor.PERIOD_MILLIS, "a.test", "b.test");
        assertThat(probed).as("a port that fails is tried once").containsExactly("a.test", "a.test");
        assertThat(certificates.problems()).hasSize(1);

        show("a.test", 80, "a.test");
        scan(2 * CertificateMonitor.PERIOD_MILLIS, "a.test");
        assertThat(certificates.problems()).isEmpty();

        show("a.test", -1, "a.test");
        scan(3 * CertificateMonitor.PERIOD_MILLIS, "a.test");
        assertThat(certificates.problems()).hasSize(1);
        certificates.poll(List.of(), 3 * CertificateMonitor.PERIOD_MILLIS);
        assertThat(certificates.problems()).isEmpty();
    }

    @Test
    void asksAtOnceThenUntilItIsAnsweredAndThenOnceAMinute() {
        certificates.poll(SHARE, 0);
        certificates.poll(SHARE, CertificateMonitor.ASK_AGAIN_MILLIS - 1);
        assertThat(asked).hasSize(1);
        scan(CertificateMonitor.ASK_AGAIN_MILLIS);
        certificates.poll(SHARE, CertificateMonitor.PERIOD_MILLIS);
        assertThat(asked).hasSize(2);

        certificates.receive("lb1", read(message("unasked.test")), 0);
        certificates.receive("lb2", read(message("unasked.test")), 0);
        assertThat(probed).isEmpty();
    }

    @Test
    void aFailedScanIsRepeatedSoonButOnlyOnce() {
        for (int i = 0; i < 4; i++) {
            scan(i * CertificateMonitor.ASK_AGAIN_MILLIS, "silent.test");
        }

        assertThat(probed).hasSize(2);
        assertThat(certificates.problems()).isEmpty();
    }

    @Test
    void aMessageBringsOnlyNamesAndNoMoreThanTheLimit() {
        var invalid = message("*", "10.0.0.1", "[::1]", "a b", "a.".repeat(125) + "test")
                .add("a.test");
        invalid.addObject().put("host", "a.test").put("port", 70_000);
        invalid.addObject().put("host", "a.test").put("port", -1);
        invalid.addObject().put("host", "a.test");
        invalid.addObject().putNull("host").put("port", 443);
        assertThat(read(invalid)).isEmpty();
        String[] many = IntStream.range(0, 300).mapToObj(i -> i + "a.test").toArray(String[]::new);
        assertThat(read(message(many))).hasSize(ServedName.MAX_NAMES);
    }
}
