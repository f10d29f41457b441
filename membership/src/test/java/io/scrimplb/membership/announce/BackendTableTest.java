package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.announce.BackendTable.Known;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BackendTableTest {
    private static final Member WEB = member("web", Role.BACKEND);
    private static final Member LB = member("lb", Role.LOAD_BALANCER);
    private static final MemberFacts SECRET = facts(Claims.UNLIMITED);
    private final BackendTable table = new BackendTable(new Random(7));

    @Test
    void newBackendIsAskedWithGrowingPausesUntilItAnswers() {
        table.viewChanged(List.of(WEB), false, 0);
        List<Long> asked = askedUntil(30_000);

        assertThat(asked.get(0)).isEqualTo(50);
        assertThat(asked.get(1) - asked.get(0)).isBetween(80L, 120L);
        assertThat(asked.get(2) - asked.get(1)).isBetween(160L, 240L);
        assertThat(asked.get(asked.size() - 1) - asked.get(asked.size() - 2)).isBetween(4_000L, 6_000L);
    }

    @Test
    void backendThatAnsweredIsAskedRarelyWithTheKnownRevision() {
        table.viewChanged(List.of(WEB), false, 0);

        assertThat(table.announced("web", announcement(4), SECRET, 60)).isTrue();

        assertThat(table.nextDue().orElseThrow()).isBetween(48_000L, 73_000L);
        assertThat(table.takeDue(80_000)).containsExactly(new BackendTable.AnnouncementRequest(WEB, 4));
        table.confirmUnchanged("web", 4, SECRET, 80_010);
        assertThat(table.nextDue().orElseThrow()).isGreaterThan(120_000);
    }

    @Test
    void backendWhoseMessageWasDroppedIsAskedSoon() {
        table.viewChanged(List.of(WEB), false, 0);
        table.announced("web", announcement(1), SECRET, 0);

        table.messageDropped("web", 1_000);

        assertThat(table.nextDue().orElseThrow()).isBetween(1_050L, 1_200L);
    }

    @Test
    void backendThatConfirmsAnotherRevisionIsAskedAgain() {
        table.viewChanged(List.of(WEB), false, 0);
        table.announced("web", announcement(4), SECRET, 0);

        table.confirmUnchanged("web", 3, SECRET, 100);

        assertThat(table.nextDue().orElseThrow()).isLessThan(300);
    }

    @Test
    void olderRevisionNeverReplacesANewerOne() {
        table.viewChanged(List.of(WEB), false, 0);
        assertThat(table.announced("web", announcement(4), SECRET, 0)).isTrue();

        assertThat(table.announced("web", announcement(3), SECRET, 0)).isFalse();
        assertThat(table.announced("web", announcement(4), SECRET, 0))
                .as("nothing new")
                .isFalse();
        assertThat(table.known()).isEqualTo(Map.of("web", new Known(announcement(4), SECRET)));
        assertThat(table.announced("web", announcement(5), SECRET, 0)).isTrue();
    }

    @Test
    void reportOfAnotherLoadBalancerIsUsedUntilTheBackendAnnounces() {
        table.viewChanged(List.of(WEB), false, 0);

        assertThat(table.reportedByOther("web", announcement(9), SECRET)).isPresent();
        assertThat(table.takeDue(50)).containsExactly(new BackendTable.AnnouncementRequest(WEB, 9));
        assertThat(table.announced("web", announcement(2), SECRET, 60))
                .as("it knows better")
                .isTrue();
        assertThat(table.reportedByOther("web", announcement(10), SECRET)).isEmpty();
        assertThat(table.known()).isEqualTo(Map.of("web", new Known(announcement(2), SECRET)));
    }

    @Test
    void backendThatLeftIsForgottenAndAskedWhenItReturns() {
        table.viewChanged(List.of(WEB), false, 0);
        table.announced("web", announcement(4), SECRET, 0);
        table.viewChanged(List.of(), false, 10);

        assertThat(table.nextDue()).isEmpty();
        assertThat(table.announced("web", announcement(5), SECRET, 11))
                .as("not in the view")
                .isFalse();
        table.viewChanged(List.of(WEB), true, 20);
        assertThat(table.takeDue(70))
                .containsExactly(new BackendTable.AnnouncementRequest(WEB, WireMessage.NOTHING_KNOWN));
        assertThat(table.announced("web", announcement(4), SECRET, 80)).isTrue();
    }

    @Test
    void mergeAsksEverybodyAgainAtOnce() {
        table.viewChanged(List.of(WEB), false, 0);
        table.announced("web", announcement(4), SECRET, 0);

        table.viewChanged(List.of(LB, WEB), true, 500);

        assertThat(table.takeDue(500)).containsExactly(new BackendTable.AnnouncementRequest(WEB, 4));
    }

    @Test
    void claimsFromTheBackendsConnectionReplaceReportedOnes() {
        MemberFacts told = facts(new Claims(List.of("*.example.com"), List.of()));
        MemberFacts proved = facts(new Claims(List.of("*.example.org"), List.of(PortRange.of(443))));
        table.viewChanged(List.of(WEB), false, 0);

        assertThat(table.reportedByOther("web", announcement(3), told)).isPresent();
        assertThat(table.known()).isEqualTo(Map.of("web", new Known(announcement(3), told)));
        assertThat(table.confirmUnchanged("web", 3, proved, 10)).contains(new Known(announcement(3), proved));
        assertThat(table.confirmUnchanged("web", 3, proved, 20))
                .as("nothing new")
                .isEmpty();
        assertThat(table.reportedByOther("web", announcement(4), told)).isEmpty();
        assertThat(table.known()).isEqualTo(Map.of("web", new Known(announcement(3), proved)));
    }

    @Test
    void changedClaimsAreReportedEvenWithTheSameAnnouncement() {
        MemberFacts told = facts(new Claims(List.of("*.example.com"), List.of()));
        table.viewChanged(List.of(WEB), false, 0);
        table.reportedByOther("web", announcement(3), told);

        assertThat(table.announced("web", announcement(3), SECRET, 10)).isTrue();
        assertThat(table.announced("web", announcement(3), SECRET, 20)).isFalse();
    }

    private List<Long> askedUntil(long end) {
        List<Long> asked = new ArrayList<>();
        for (long now = 0; now <= end; now++) {
            if (!table.takeDue(now).isEmpty()) {
                asked.add(now);
            }
        }
        return asked;
    }

    /** As for a member with a join token to which this one connected. */
    @Test
    void connectionWithoutAnAddressKeepsTheKnownOne() {
        Claims token = new Claims(List.of("*.example.com"), List.of());
        table.viewChanged(List.of(LB, WEB), false, 0);
        table.announced("web", announcement(1), facts(token), 0);
        assertThat(table.known("web").orElseThrow().facts().address()).isEmpty();

        assertThat(table.reportedByOther("web", announcement(1), seenAt(token, "127.0.0.1")))
                .isEmpty();
        assertThat(table.reportedByOther("web", announcement(1), seenAt(token, "10.0.0.7")))
                .isPresent();
        assertThat(table.connected("web", seenAt(token, "10.0.0.8"))).isPresent();
        table.announced("web", announcement(2), facts(token), 0);
        assertThat(table.known("web").orElseThrow().facts()).isEqualTo(seenAt(token, "10.0.0.8"));
    }

    private static MemberFacts seenAt(Claims claims, String address) {
        return new MemberFacts(claims, Optional.of(new InetSocketAddress(address, 0).getAddress()));
    }

    private static MemberFacts facts(Claims claims) {
        return new MemberFacts(claims, Optional.empty());
    }

    private static MemberDocument announcement(long revision) {
        return new MemberDocument(revision, "");
    }

    private static Member member(String id, Role role) {
        return new Member(id, id, role, new InetSocketAddress("127.0.0.1", 9999));
    }
}
