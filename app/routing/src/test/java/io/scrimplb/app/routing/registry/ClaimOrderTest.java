package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.registry.Claimant.Rank;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Who comes first if claims or tokens compete. In the tests of tokens, the loser offers first. */
class ClaimOrderTest {
    private static final String SHOP = "shop.example.com";

    @ParameterizedTest
    @EnumSource
    void onlyATenantKeepsItsPositionWhenItsRankChanges(Rank rank) {
        List<Rank> ofTenants = List.of(Rank.LIMITED, Rank.LIMITED_REMEMBERED);

        assertThat(Arrays.stream(Rank.values()).filter(rank::isLike))
                .containsExactlyElementsOf(ofTenants.contains(rank) ? ofTenants : List.of(rank));
    }

    @Test
    void theMoreSpecificTokenComesFirst() {
        assertThat(excluded(offer("wide", token("*.example.com"), SHOP), offer("exact", token(SHOP), SHOP)))
                .containsExactly("wide");
    }

    @Test
    void ofEquallySpecificTokensTheOneThatMayServeAllComesFirst() {
        assertThat(excluded(
                        offer("less", token(SHOP), SHOP), offer("more", token(SHOP, "shop.test"), SHOP, "shop.test")))
                .containsExactly("less");
    }

    @Test
    void aMoreSpecificTokenComesBeforeOneThatMayServeAll() {
        assertThat(excluded(
                        offer("wide", token("*.example.com"), SHOP, "www.example.com"),
                        offer("exact", token(SHOP), SHOP)))
                .containsExactly("wide");
    }

    @Test
    void anOfferWithoutRoutesComesLastHoweverSpecificItsTokenIs() {
        assertThat(excluded(offer("idle", token(SHOP)), offer("wide", token("*.example.com"), SHOP)))
                .isEmpty();
    }

    private static Set<String> excluded(Offer... offers) {
        return TokenSharing.excluded(List.of(offers), List.of());
    }

    /** The order does not depend on the terms. */
    @SuppressWarnings("NullAway")
    private static Offer offer(String source, Claims rights, String... hosts) {
        RouteSet routes = RouteSet.http(443, Set.of(hosts), List.of("/"));
        return new Offer(source, ApplicationProtocol.HTTP, true, List.of(), routes, rights, null, List.of(), List.of());
    }
}
