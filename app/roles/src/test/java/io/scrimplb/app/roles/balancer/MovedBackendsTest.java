package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MovedBackendsTest {
    private final MovedBackends moved = new MovedBackends();
    private final Member home = new Member("id", "home", Role.BACKEND, new InetSocketAddress("203.0.113.1", 10000));

    @Test
    void aBackendIsShownAtItsLatestAddressUnlessThatIsLoopback() {
        assertThat(shownAfterAnnouncing("203.0.113.2")).isEqualTo(new InetSocketAddress("203.0.113.2", 10000));
        assertThat(shownAfterAnnouncing("127.0.0.1")).isEqualTo(home.address());
    }

    @Test
    void aBackendThatAnnouncesNoAddressIsShownAtTheAddressOfItsConnection() {
        var seen = new InetSocketAddress("203.0.113.3", 10000);
        moved.announced(home, Announcement.NONE, new MemberFacts(Claims.UNLIMITED, Optional.of(seen.getAddress())));

        assertThat(shown()).isEqualTo(seen);
    }

    private InetSocketAddress shownAfterAnnouncing(String address) {
        moved.announced(
                home,
                Announcement.NONE.via(address, List.of(), TunnelMode.AUTO),
                new MemberFacts(Claims.UNLIMITED, Optional.empty()));
        return shown();
    }

    private InetSocketAddress shown() {
        var status = new MemberStatus(
                home.id(),
                "home-id",
                home.name(),
                home.role(),
                home.address(),
                MemberStatus.Condition.CONFIRMED,
                false,
                null);
        return moved.withCurrentAddresses(List.of(status)).get(0).address();
    }
}
