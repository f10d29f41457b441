package io.scrimplb.membership.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.seed.Seed;
import java.util.List;
import org.junit.jupiter.api.Test;

class InvitationTest {
    private static final List<Seed> ADDRESSES = List.of(
            Seed.parse("203.0.113.7", 9999),
            Seed.parse("[2001:db8::1]:7000", 9999),
            Seed.parse("lb.example.com", 9999));

    private final Invitation invitation = Invitation.create(ClusterSecret.generate(), ADDRESSES);

    @Test
    void itCarriesTheAddressesAndItsKeyAlsoAcrossLineBreaks() throws SecretException {
        String text = invitation.reveal();

        Invitation read = Invitation.parse(text.substring(0, 60) + "\n  " + text.substring(60));

        assertThat(read.addresses()).isEqualTo(ADDRESSES);
        assertThat(read.id()).isEqualTo(invitation.id());
        assertThat(read).hasToString("Invitation[masked]");
    }

    /** Everything else in an invitation is known to any backend. */
    @Test
    void eachInvitationHasItsOwnKeyAndBelongsToItsSecret() {
        ClusterSecret secret = ClusterSecret.generate();
        Invitation first = Invitation.create(secret, ADDRESSES);

        assertThat(Invitation.create(secret, ADDRESSES).id()).isNotEqualTo(first.id());
        assertThat(first.wasCreatedWith(secret)).isTrue();
        assertThat(invitation.wasCreatedWith(secret)).isFalse();
    }

    @Test
    void everyCutAndEveryWrongCharacterIsNoticed() {
        String text = invitation.reveal();
        for (int i = 0; i < text.length(); i++) {
            for (String bad : List.of(
                    text.substring(0, i),
                    text.substring(0, i) + (text.charAt(i) == 'A' ? 'B' : 'A') + text.substring(i + 1))) {
                assertThatThrownBy(() -> Invitation.parse(bad))
                        .isInstanceOf(SecretException.class)
                        .hasMessageContaining("scrimp invite");
            }
        }
    }

    @Test
    void itPassesNeitherForASecretNorForAToken() {
        assertThatThrownBy(() -> ClusterSecret.parse(invitation.reveal(), true))
                .hasMessageContaining("it is an invitation");
        assertThatThrownBy(() -> JoinToken.parse(invitation.reveal())).hasMessageContaining("it is an invitation");
    }
}
