package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DomainCheckTest {
    private static final String PUBLIC = "198.51.100.7";
    private static final Map<String, String> RECORDS = Map.of(
            "blog.example.com", PUBLIC, "scrimp-doctor.shop.example.com", PUBLIC, "old.example.com", "203.0.113.9");

    @Test
    void findsDomainsThatLeadElsewhereOrNowhere() throws Exception {
        assertThat(check(PUBLIC, "blog.example.com", "*.shop.example.com", "old.example.com", "new.example.com"))
                .containsExactly(
                        DoctorFinding.DNS_CORRECT.of(arg("domains", "*.shop.example.com, blog.example.com")),
                        DoctorFinding.DNS_RECORD_MISSING.of(arg("domains", "new.example.com"), arg("address", PUBLIC)),
                        DoctorFinding.DNS_POINTS_ELSEWHERE.of(
                                arg("domains", "old.example.com (203.0.113.9)"),
                                arg("type", "A"),
                                arg("address", PUBLIC)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            198.51.100.7 2001:db8::7 | 198.51.100.7 2001:db8::9 | AAAA record to 2001:db8:0:0:0:0:0:7.
            198.51.100.7 2001:db8::7 | 203.0.113.9 2001:db8::7  | A record to 198.51.100.7.
            198.51.100.7 2001:db8::7 | 203.0.113.9 2001:db8::9  | A record to 198.51.100.7.;AAAA record to 2001:db8:
            10.0.0.1 2001:db8::7     | 203.0.113.9 2001:db8::9  | AAAA record to 2001:db8:0:0:0:0:0:7.
            198.51.100.7             | 198.51.100.7 fd00::9     | AAAA record to the IPv6 address at which
            2001:db8::7              | 10.0.0.9 2001:db8::7     | A record to the IPv4 address at which
            """)
    void proposesAnAddressOfTheFamilyOfEachStaleRecord(String own, String records, String advice) throws Exception {
        assumeFalse(ContainerBridges.IS_BRIDGED && advice.contains("at which"), "a container may be behind NAT");
        List<Problem> findings =
                DomainCheck.run(List.of("a.example.com"), Set.of(addresses(own)), name -> addresses(records), NEVER);

        assertThat(findings)
                .filteredOn(finding -> finding.is(DoctorFinding.DNS_POINTS_ELSEWHERE))
                .zipSatisfy(
                        List.of(advice.split(";")),
                        (finding, expected) -> assertThat(finding.hint()).startsWith("Point the " + expected));
    }

    private static InetAddress[] addresses(String texts) {
        return Stream.of(texts.split(" "))
                .map(text -> IpLiteral.parse(text).orElseThrow())
                .toArray(InetAddress[]::new);
    }

    @Test
    void aLocalNameNeedNotResolveOnTheLoadBalancer() throws Exception {
        assertThat(check(PUBLIC, "nas.lan")).extracting(Problem::severity).containsExactly(Problem.Severity.UNKNOWN);
    }

    @Test
    void proposesAnIpv6AddressWithoutItsInterface() throws Exception {
        assertThat(check("2001:db8::7%1", "new.example.com"))
                .singleElement()
                .satisfies(absent -> assertThat(absent.argument("address")).isEqualTo("2001:db8:0:0:0:0:0:7"));
    }

    @Test
    void doesNotJudgeAPublicAddressThatMayBeTranslated() throws Exception {
        assertThat(check("10.0.0.1", "blog.example.com"))
                .extracting(Problem::severity)
                .containsExactly(Problem.Severity.UNKNOWN);
    }

    @Test
    void readsTheDomainsFromTheRoutes() {
        ApplicationStatus application = new ApplicationStatus(
                "a",
                "http",
                TestRoutes.of(
                        ":443 blog.example.com/x",
                        ":443 *.example.com/",
                        ":80 */",
                        ":5432 tcp",
                        ":443 db.example.com tls",
                        ":80 10.0.0.1/",
                        ":80 a.localhost/"),
                List.of(),
                null);

        assertThat(DomainCheck.domains(List.of(application)))
                .containsExactly("*.example.com", "blog.example.com", "db.example.com");
    }

    private static List<Problem> check(String own, String... domains) throws Exception {
        return DomainCheck.run(List.of(domains), Set.of(InetAddress.getByName(own)), DomainCheckTest::resolve, NEVER);
    }

    private static InetAddress[] resolve(String name) throws UnknownHostException {
        String address = RECORDS.get(name);
        if (address == null) {
            throw new UnknownHostException(name);
        }
        return new InetAddress[] {InetAddress.getByName(address)};
    }
}
