package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.transport.StoppedClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.View;
import org.jgroups.protocols.MERGE3;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a coordinator reports its view, and when it merges with another view. */
final class PartitionMergerTest {
    static {
        SafeMessages.install();
    }

    private static final IpAddress SEED = new IpAddress(new InetSocketAddress("192.0.2.2", 9_999));

    private final StoppedClock clock = new StoppedClock();
    private final PartitionMerger merger = new PartitionMerger(() -> List.of(SEED), at -> false, clock);
    private final Neighbour neighbour = new Neighbour(merger);
    private final Address follower = address(Role.LOAD_BALANCER);

    @Test
    void aSeedOutsideTheViewGetsAReportEveryTwoSeconds() {
        coordinate(2);

        assertThat(timesOfReportsTo(SEED, 5_000)).containsExactly(0, 2_000, 4_000);
    }

    @Test
    void aLoadBalancerInTheViewGetsAReportAfterTwoSecondsAndThenEveryFifteen() {
        coordinate(2);

        assertThat(timesOfReportsTo(follower, 40_000)).containsExactly(2_000, 17_000, 32_000);
    }

    @Test
    void aMemberHasTwoSecondsToInstallTheViewBeforeItsOldOneCausesAMerge() throws IOException {
        coordinate(2);

        assertMergesJustAfter(Duration.ofMillis(1_999), follower);
    }

    @ParameterizedTest
    @CsvSource({"2, 80", "100, 4000"})
    void aMergeWaitsFortyMillisecondsPerMemberAfterANewView(int members, int millis) throws IOException {
        coordinate(members);

        assertMergesJustAfter(Duration.ofMillis(millis), address(Role.LOAD_BALANCER));
    }

    private static Address address(Role role) {
        return MemberAddress.create(UUID.randomUUID(), role, "one", new InetSocketAddress("192.0.2.1", 9_999));
    }

    private void coordinate(int size) {
        List<Address> members = new ArrayList<>(List.of(address(Role.LOAD_BALANCER), follower));
        while (members.size() < size) {
            members.add(address(Role.BACKEND));
        }
        clock.advance(Duration.ofHours(1));
        merger.setAddress(members.get(0));
        merger.down(new Event(Event.VIEW_CHANGE, new View(members.get(0), 5, members)));
    }

    private List<Integer> timesOfReportsTo(Address recipient, int untilMillis) {
        List<Integer> times = new ArrayList<>();
        for (int millis = 0; millis < untilMillis; millis += 500) {
            neighbour.recipients.clear();
            merger.check(false);
            if (neighbour.recipients.contains(recipient)) {
                times.add(millis);
            }
            clock.advance(Duration.ofMillis(500));
        }
        return times;
    }

    private void assertMergesJustAfter(Duration limit, Address sender) throws IOException {
        clock.advance(limit);
        reportOwnView(sender);
        assertThat(neighbour.merges).isZero();

        clock.advance(Duration.ofMillis(1));
        reportOwnView(sender);
        assertThat(neighbour.merges).isOne();
    }

    private void reportOwnView(Address sender) throws IOException {
        var out = new ByteArrayDataOutputStream(128);
        out.writeInt(0);
        View.create(sender, 1, sender).writeTo(out);
        merger.up(new BytesMessage(null, out.getBuffer())
                .setSrc(sender)
                .putHeader(merger.getId(), MERGE3.MergeHeader.createViewResponse()));
        merger.check(false);
    }
}
