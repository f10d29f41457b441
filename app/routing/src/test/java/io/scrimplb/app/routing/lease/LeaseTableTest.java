package io.scrimplb.app.routing.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.peers.HybridClock;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What fits into the table. */
class LeaseTableTest {
    private static final int LONG = 50_000;

    /** Characters of each application that is announced next. */
    private int chars = LONG;

    private LeaseTable table = table(TestCluster.HEAP);

    private LeaseTable table(long heapBytes) {
        return new LeaseTable(
                new LeaseTable.Changes() {
                    @Override
                    public void leased(LeasedEndpoint application) {}

                    @Override
                    public void ended(String id, boolean deleted) {}
                },
                new HybridClock(Clock.systemUTC(), System::nanoTime),
                application -> chars,
                heapBytes);
    }

    static LeasedEndpoint application(String name, String address) {
        InetAddress at = IpLiteral.parse(address).orElseThrow();
        return new LeasedEndpoint(
                LeasedEndpoint.id(name, at, 8081, Claims.UNLIMITED),
                at,
                Application.named(name).withDomains(List.of(name + ".test")).withPort(8081),
                new MemberFacts(Claims.UNLIMITED, Optional.of(at)));
    }

    private boolean announce(String name, Claims claims) {
        LeasedEndpoint usual = application(name, "10.0.0.7");
        LeasedEndpoint application = new LeasedEndpoint(
                LeasedEndpoint.id(name, usual.address(), 8081, claims),
                usual.address(),
                usual.application(),
                new MemberFacts(claims, usual.facts().address()));
        return table.renew(application, Duration.ofMinutes(1), "alice", 0).isPresent();
    }

    private int fill(String prefix, Claims claims) {
        int count = 0;
        while (announce(prefix + count, claims)) {
            count++;
        }
        return count;
    }

    private static Claims token(String domain) {
        return new Claims(List.of(domain), List.of(new PortRange(443, 443)));
    }

    @Test
    void longAnnouncementsOfOneTokenLeaveRoomForOthers() {
        assertThat(fill("a", token("a.test"))).isEqualTo(LeaseTable.MAX_CHARS / 4 / LONG);
        assertThat(announce("b", token("b.test"))).isTrue();
        for (int i = 0; i < 10; i++) {
            fill("c" + i, token("c" + i + ".test"));
        }
        assertThat(announce("d", Claims.UNLIMITED)).as("an operator's").isTrue();
        assertThat(announce("a0", token("a.test"))).as("a renewal").isTrue();
    }

    @Test
    void aShortAnnouncementCannotGrowBeyondTheLimit() {
        Claims claims = token("a.test");
        fill("a", claims);
        chars = 100;
        assertThat(announce("short", claims)).isTrue();

        chars = LONG;
        LeasedEndpoint known = table.leases().stream()
                .filter(lease -> lease.id().startsWith("short@"))
                .findFirst()
                .orElseThrow()
                .endpoint();
        LeasedEndpoint grown = new LeasedEndpoint(
                known.id(), known.address(), application("other", "10.0.0.7").application(), known.facts());
        assertThat(table.renew(grown, Duration.ofMinutes(1), "alice", 0)).isEmpty();
    }

    @Test
    void whatIsSavedFitsIntoTheFile() {
        for (int i = 0; i < 200; i++) {
            // From other load balancers, after a partition.
            table.merge(new Lease(application("m" + i, "10.0.0.7"), Duration.ZERO, 1, "", 1));
        }
        chars = 100;
        assertThat(table.toSave()).hasSize(LeaseTable.MAX_CHARS / LONG);
    }

    @Test
    void aSmallHeapTakesFewerLeases() {
        table = table(8 << 20);

        assertThat(fill("a", Claims.UNLIMITED)).isEqualTo(5);
    }
}
