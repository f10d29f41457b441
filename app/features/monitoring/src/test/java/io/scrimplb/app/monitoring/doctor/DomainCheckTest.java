package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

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
                                arg("domains", "old.example.com (203.0.113.9)"), arg("address", PUBLIC)));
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
