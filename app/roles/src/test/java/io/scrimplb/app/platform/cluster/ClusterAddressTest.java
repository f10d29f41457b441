package io.scrimplb.app.platform.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.LateAddresses.MissingException;
import io.scrimplb.app.roles.balancer.SeedPublication;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.address.AddressResolver;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The addresses that a member binds, advertises and publishes. */
class ClusterAddressTest {
    private static final InetSocketAddress REACHED = new InetSocketAddress("10.0.0.7", 4711);

    private final Map<String, String> environment = new HashMap<>();

    private ClusterAddressTest with(String key, String value) {
        environment.put("SCRIMP_" + key, value);
        return this;
    }

    private ClusterAddressTest withSecret() {
        return with("CLUSTER_SECRET", ClusterSecret.generate().reveal());
    }

    private LoadedConfig load() throws Exception {
        return new ConfigLoader(new ConfigSchema(List.of()), environment, List.of())
                .load(new LoadRequest(Optional.empty(), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
    }

    private ClusterAddress place() throws Exception {
        var config = load().config();
        return ClusterAddress.of(config.cluster(), config.seedSource().resolver(), Role.LOAD_BALANCER);
    }

    private Seed published() throws Exception {
        return SeedPublication.ownSeed(load().config(), () -> REACHED).get();
    }

    private static InetAddress address(String text) throws Exception {
        return InetAddress.getByName(text);
    }

    @Test
    void withoutASecretAPrivateAddressIsBound() throws Exception {
        ClusterAddress place = place();

        assertThat(place.bind()).isEqualTo(PrivateAddresses.firstPrivate());
        assertThat(PrivateAddresses.isPrivate(place.bind())).isTrue();
        assertThat(place.advertise()).isNull();
        assertThat(place.port()).isEqualTo(9999);
    }

    @Test
    void withoutASecretAWildcardMeansAPrivateAddress() throws Exception {
        ClusterAddress place = with("BIND_ADDRESS", "0.0.0.0").place();

        assertThat(place.bind()).isEqualTo(PrivateAddresses.firstPrivate());
        assertThat(place.advertise()).isNull();
    }

    @Test
    void withASecretAllAddressesAreBoundAndTheResolverFindsTheAdvertisedOne() throws Exception {
        ClusterAddress place =
                withSecret().with("RESOLVER", "static:203.0.113.7").place();

        assertThat(place.bind()).isEqualTo(address("0.0.0.0"));
        assertThat(place.advertise()).isEqualTo(address("203.0.113.7"));
        assertThat(place.advertisePort()).isZero();
    }

    @Test
    void theDefaultResolverIsAuto() throws Exception {
        assertThat(withSecret().place().advertise())
                .isEqualTo(AddressResolver.parse("auto").resolve());
    }

    @Test
    void anIpv6AddressForOthersNeedsASocketThatHearsIt() throws Exception {
        ClusterAddress place =
                withSecret().with("RESOLVER", "static:2001:db8::7").place();

        assertThat(place.bind()).isEqualTo(address("::"));
        assertThat(place.advertise()).isEqualTo(address("2001:db8::7"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "::"})
    void aConfiguredWildcardIsBound(String wildcard) throws Exception {
        ClusterAddress place = withSecret()
                .with("BIND_ADDRESS", wildcard)
                .with("RESOLVER", "static:203.0.113.7")
                .place();

        assertThat(place.bind()).isEqualTo(address(wildcard));
        assertThat(place.advertise()).isEqualTo(address("203.0.113.7"));
    }

    @Test
    void aConfiguredAddressIsAlsoAdvertised() throws Exception {
        ClusterAddress place = withSecret().with("BIND_ADDRESS", "127.0.0.1").place();

        assertThat(place.bind()).isEqualTo(address("127.0.0.1"));
        assertThat(place.advertise()).isNull();
    }

    @Test
    void theConfiguredAdvertisedAddressAndPortHavePriority() throws Exception {
        ClusterAddress place = withSecret()
                .with("ADVERTISE_ADDRESS", "203.0.113.9")
                .with("ADVERTISE_PORT", "19999")
                .with("RESOLVER", "interface:no-such-interface")
                .place();

        assertThat(place.bind()).isEqualTo(address("0.0.0.0"));
        assertThat(place.advertise()).isEqualTo(address("203.0.113.9"));
        assertThat(place.advertisePort()).isEqualTo(19_999);
    }

    @Test
    void anInterfaceWithoutAnAddressIsMissingWithAndWithoutASecret() {
        with("RESOLVER", "interface:no-such-interface");
        assertThatThrownBy(this::place).isInstanceOf(MissingException.class).hasMessageContaining("no-such-interface");

        withSecret();
        assertThatThrownBy(this::place).isInstanceOf(MissingException.class).hasMessageContaining("no-such-interface");
    }

    @Test
    void theBoundClusterPortIsKnownBehindANat() throws Exception {
        withSecret().with("ADVERTISE_ADDRESS", "203.0.113.9").with("ADVERTISE_PORT", "19999");

        assertThat(place().bound(new InetSocketAddress("203.0.113.9", 19_999)))
                .isEqualTo(new InetSocketAddress("0.0.0.0", 9999));
        assertThat(with("PORT", "0").with("ADVERTISE_PORT", "0").place().bound(REACHED))
                .isEqualTo(new InetSocketAddress("0.0.0.0", 4711));
    }

    @Test
    void theAddressInTheClusterIsPublished() throws Exception {
        assertThat(published().hostPort()).isEqualTo("10.0.0.7:4711");
    }

    @Test
    void theAddressOfAConfiguredResolverIsPublished() throws Exception {
        assertThat(with("RESOLVER", "static:203.0.113.7").published().hostPort())
                .isEqualTo("203.0.113.7:4711");
    }

    @Test
    void theAdvertisedAddressAndPortArePublishedFirst() throws Exception {
        with("ADVERTISE_ADDRESS", "203.0.113.9").with("ADVERTISE_PORT", "19999");

        assertThat(published().hostPort()).isEqualTo("203.0.113.9:19999");
        assertThat(with("RESOLVER", "static:203.0.113.7").published().hostPort())
                .isEqualTo("203.0.113.9:19999");
    }
}
