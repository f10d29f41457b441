package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member is written as its role, the address that it reports, and the address from which it connects. */
class SharedMachineNamesTest {
    private final SharedMachineNames names = new SharedMachineNames(() -> Set.of(address("10.9.9.9")));
    private final List<Member> members = new ArrayList<>();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            two servers            | BACKEND 10.0.0.2 10.0.0.2       | BACKEND 10.0.0.3 10.0.0.3       | true
            behind one NAT         | BACKEND 192.168.1.2 203.0.113.2 | BACKEND 192.168.1.3 203.0.113.2 | true
            behind two NATs        | BACKEND 172.17.0.2 203.0.113.2  | BACKEND 172.17.0.2 203.0.113.3  | true
            two roles              | LOAD_BALANCER 10.0.0.2 10.0.0.2 | BACKEND 10.0.0.3 10.0.0.3       | true
            a tunnel               | LOAD_BALANCER 10.0.0.2 10.0.0.2 | BACKEND 127.0.0.1 203.0.113.2   | true
            a restart              | BACKEND 192.168.1.2 203.0.113.2 | BACKEND 192.168.1.2 203.0.113.2 | false
            a replacement          | LOAD_BALANCER 10.0.0.2 10.0.0.2 | LOAD_BALANCER 10.0.0.2 10.0.0.2 | false
            both roles on one      | LOAD_BALANCER 10.0.0.2 10.0.0.2 | BACKEND 127.0.0.1 10.0.0.2      | false
            one with two addresses | LOAD_BALANCER 10.0.0.2 10.0.0.2 | BACKEND 10.0.0.2 fd00::2        | false
            """)
    void twoMembersWithOneNameAreReportedIfTheyAreOnDifferentMachines(
            String situation, String first, String second, boolean warned) {
        join("lb", "LOAD_BALANCER 10.9.9.9 127.0.0.1");
        join("debian", first);
        join("debian", second);

        assertThat(names.problems()).as(situation).hasSize(warned ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({
        "BACKEND 10.0.0.2 10.0.0.2, true",
        "LOAD_BALANCER 10.0.0.2 10.0.0.2, true",
        "BACKEND 127.0.0.1 127.0.0.1, false",
        "BACKEND 10.9.9.9 10.9.9.9, false",
        "LOAD_BALANCER 203.0.113.9 203.0.113.9, false",
        "LOAD_BALANCER 203.0.113.9 10.9.9.9, false"
    })
    void aMemberWithThisLoadBalancersNameIsReportedUnlessItIsOnThisMachine(String other, boolean warned) {
        join("debian", "LOAD_BALANCER 203.0.113.9 127.0.0.1");
        join("debian", other);

        assertThat(names.problems()).hasSize(warned ? 1 : 0);
    }

    @Test
    void theWarningSaysHowToRenameAMachineAndThenEnds() {
        join("debian", "LOAD_BALANCER 10.9.9.9 127.0.0.1");
        join("debian", "BACKEND 10.0.0.2 10.0.0.2");
        assertThat(names.problems())
                .singleElement()
                .extracting(Problem::details)
                .asString()
                .contains("10.9.9.9", "10.0.0.2", "HOSTNAME=");

        members.remove(1);
        join("shop", "BACKEND 10.0.0.2 10.0.0.2");
        assertThat(names.problems()).isEmpty();
    }

    private void join(String name, String description) {
        String[] parts = description.split(" ", -1);
        var member = new Member(
                name + members.size(), name, Role.valueOf(parts[0]), new InetSocketAddress(parts[1], members.size()));
        members.add(member);
        names.viewChanged(new ClusterView(members.get(0), members, Set.of()));
        if (members.size() > 1) {
            names.documentChanged(
                    member,
                    new MemberDocument(1, ""),
                    new MemberFacts(Claims.UNLIMITED, Optional.of(address(parts[2]))));
        }
    }

    private static InetAddress address(String literal) {
        return IpLiteral.parse(literal).orElseThrow();
    }
}
