package io.scrimplb.app.routing.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class TunnelAddressesTest {
    private static final Claims SHOP = new Claims(List.of("shop.test"), List.of());
    private static final Claims BLOG = new Claims(List.of("blog.test"), List.of());

    private final List<String> removed = new ArrayList<>();
    private final Set<String> present = new HashSet<>();
    private final TunnelAddresses addresses = new TunnelAddresses(removed::add);

    private static Member member(String id, String name) {
        return new Member(id, name, Role.BACKEND, new InetSocketAddress("192.168.1.10", 9999));
    }

    private Optional<InetAddress> join(String id, String name, Claims rights) {
        present.add(id);
        return addresses.assign(member(id, name), rights, present);
    }

    @Test
    void aBackendHasTheSameAddressAtEveryLoadBalancerAndInEveryRun() {
        InetAddress first = join("run-1", "pi", SHOP).orElseThrow();
        present.clear();

        assertThat(TunnelAddress.is(first)).isTrue();
        assertThat(join("run-2", "pi", SHOP)).contains(first);
        assertThat(removed).as("the last run finishes its requests").isEmpty();
        assertThat(new TunnelAddresses(id -> {}).assign(member("run-3", "pi"), SHOP, Set.of()))
                .contains(first);
    }

    @Test
    void twinsInTwoHomesGetTwoAddressesAndKeepThem() {
        Optional<InetAddress> first = join("one", "pi", SHOP);
        Optional<InetAddress> other = join("other", "pi", SHOP);
        present.remove("one");

        assertThat(other).isPresent().isNotEqualTo(first);
        assertThat(join("other", "pi", SHOP)).isEqualTo(other);
        assertThat(join("one", "pi", SHOP)).isEqualTo(first);
    }

    @Test
    void anotherTokenDoesNotGetTheAddressOfABackendThatLeft() {
        Optional<InetAddress> victim = join("victim", "pi", SHOP);
        present.clear();

        assertThat(join("thief", "pi", BLOG)).isPresent().isNotEqualTo(victim);
        assertThat(removed).isEmpty();
    }

    @Test
    void theNumberOfBackendsIsLimitedAndThoseThatLeftMakeRoom() {
        for (int i = 0; i < TunnelAddresses.MAX_BACKENDS; i++) {
            assertThat(join("id" + i, "pi" + i, SHOP)).isPresent();
        }

        assertThat(join("more", "more", SHOP)).isEmpty();

        present.remove("id7");
        assertThat(join("more", "more", SHOP)).isPresent();
        assertThat(removed).containsExactly("id7");
    }

    @Test
    void allTogetherHaveALimit() {
        for (int i = 0; i < TunnelAddresses.MAX_BACKENDS; i++) {
            assertThat(join("id" + i, "pi" + i, Claims.UNLIMITED)).isPresent();
        }

        assertThat(join("more", "more", Claims.UNLIMITED)).isEmpty();
    }

    @Test
    void tokensThatDifferOnlyInTheirAddressesGetDifferentTunnelAddresses() {
        AddressRange network = new AddressRange(member("", "").address().getAddress(), 32);
        Optional<InetAddress> victim = join("victim", "pi", SHOP);
        present.clear();

        assertThat(join("thief", "pi", new Claims(SHOP.domains(), SHOP.ports(), List.of(network))))
                .isPresent()
                .isNotEqualTo(victim);
    }
}
