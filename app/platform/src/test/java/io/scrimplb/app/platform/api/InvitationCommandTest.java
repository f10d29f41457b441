package io.scrimplb.app.platform.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.TlsConfig;
import java.util.Optional;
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
    void theEmailAddressIsQuotedForTheShell() {
        var ordering = new TlsConfig.Ordering(Optional.of("o'$hea@example.com"), Optional.empty());

        assertThat(CredentialResources.acmeFlag(ordering)).isEqualTo(" --acme o\\'\\$hea@example.com");
    }

    @Test
    void aClusterWithAnotherCaIsNotSentToLetsEncrypt() {
        var ordering = new TlsConfig.Ordering(Optional.of("me@example.com"), Optional.of("ca.internal"));

        assertThat(CredentialResources.acmeFlag(ordering)).isEmpty();
    }

    @Test
    void aDomainOfThisMachineIsProposedFirst() {
        assertThat(CredentialResources.publicDomain(Set.of("a.org", "b.org"), Set.of("b.org"), Set.of("a.org")))
                .hasValue("b.org");
    }
}
