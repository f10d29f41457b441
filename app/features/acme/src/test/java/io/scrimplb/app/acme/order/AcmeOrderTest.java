package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.trust.P256;
import java.security.KeyPair;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.shredzone.acme4j.Status;

/** Which orders can be resumed. */
class AcmeOrderTest {
    @Test
    void anOrderBeingSignedIsOnlyUsableWithItsKey() {
        assertThat(AcmeOrder.isUsable(Status.PENDING, false)).isTrue();
        assertThat(AcmeOrder.isUsable(Status.READY, false)).isTrue();
        assertThat(AcmeOrder.isUsable(Status.PROCESSING, true)).isTrue();
        assertThat(AcmeOrder.isUsable(Status.VALID, true)).isTrue();
        assertThat(AcmeOrder.isUsable(Status.PROCESSING, false)).isFalse();
        assertThat(AcmeOrder.isUsable(Status.VALID, false)).isFalse();
        assertThat(AcmeOrder.isUsable(Status.INVALID, true)).isFalse();
    }

    @Test
    void aKeyBelongsToOneOrder() {
        AcmeOrder.PendingKeys keys = new AcmeOrder.PendingKeys();
        KeyPair pair = P256.generate();
        keys.put("shop.example.com", "https://authority.example/1", pair);

        assertThat(keys.get("shop.example.com", "https://authority.example/1")).contains(pair);
        assertThat(keys.get("shop.example.com", "https://authority.example/2")).isEmpty();
        keys.remove("shop.example.com");
        assertThat(keys.get("shop.example.com", "https://authority.example/1")).isEmpty();
    }

    @Test
    void onlyAnAddressUsesTheShortLivedProfileByDefault() throws Exception {
        Set<String> offered = Set.of("classic", "shortlived");

        assertThat(AcmeClient.chooseProfile("1.2.3.4", Optional.empty(), offered))
                .contains("shortlived");
        assertThat(AcmeClient.chooseProfile("1.2.3.4", Optional.of("classic"), offered))
                .contains("shortlived");
        assertThat(AcmeClient.chooseProfile("1.2.3.4", Optional.empty(), Set.of()))
                .isEmpty();
        assertThat(AcmeClient.chooseProfile("example.com", Optional.empty(), offered))
                .isEmpty();
        assertThat(AcmeClient.chooseProfile("example.com", Optional.of("classic"), offered))
                .contains("classic");
    }
}
