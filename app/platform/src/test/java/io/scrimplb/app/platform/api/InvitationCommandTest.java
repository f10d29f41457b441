package io.scrimplb.app.platform.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class InvitationCommandTest {
    @Test
    void theProposedHostIsAPublicDomainAndPreferablyOneWithAnAutomaticCertificate() {
        assertThat(CredentialResources.publicDomain(
                        Set.of("*", "*.example.com", "nas", "nas.lan", "10.0.0.1"), Set.of(), Set.of()))
                .isEmpty();
        assertThat(CredentialResources.publicDomain(
                        Set.of("a.example.com", "b.example.com"), Set.of(), Set.of("b.example.com")))
                .hasValue("b.example.com");
    }

    @Test
    void aDomainOfThisMachineIsProposedFirst() {
        assertThat(CredentialResources.publicDomain(Set.of("a.org", "b.org"), Set.of("b.org"), Set.of("a.org")))
                .hasValue("b.org");
    }
}
