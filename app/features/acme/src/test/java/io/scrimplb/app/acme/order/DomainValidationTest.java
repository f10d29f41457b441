package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DomainValidationTest {
    @ParameterizedTest
    @CsvSource({
        "shop.example.com, true",
        "_acme-challenge.shop.example.com, true",
        "acme.apps.example.org, true",
        "example.com, false",
        "_acme-challenge.example.com, false",
        "_dmarc.example.com, false",
        "_acme-challenge.shop.example.com.example.net, false",
        "apps.example.org, false"
    })
    void aTokenCausesRecordsOnlyInItsDomains(String name, boolean allowed) {
        Claims token = new Claims(List.of("shop.example.com", "*.apps.example.org"), List.of(PortRange.ALL));

        assertThat(DomainValidation.mayWrite(token, name)).isEqualTo(allowed);
        assertThat(DomainValidation.mayWrite(Claims.UNLIMITED, name)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, true, HTTP_01", "1, true, TLS_ALPN_01", "2, true, DNS_01", "3, true, HTTP_01", "2, false, HTTP_01"})
    void autoTriesDnsAfterBothPortsIfThereIsAProvider(int failures, boolean provider, AcmeConfig.Challenge expected) {
        assertThat(DomainValidation.type(AcmeConfig.Challenge.AUTO, "a.test", failures, provider))
                .isEqualTo(expected);
    }

    @Test
    void anAddressIsNeverValidatedThroughDns() {
        for (int streak = 0; streak < 6; streak++) {
            for (AcmeConfig.Challenge configured : AcmeConfig.Challenge.values()) {
                assertThat(DomainValidation.type(configured, "1.2.3.4", streak, true))
                        .isNotEqualTo(AcmeConfig.Challenge.DNS_01);
            }
        }
    }
}
