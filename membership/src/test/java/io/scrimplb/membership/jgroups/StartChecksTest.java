package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StartChecksTest {
    @Test
    void slowHostNameLookUpIsExplained() {
        assertThat(StartChecks.hostNameWarning(1_999)).isEmpty();
        assertThat(StartChecks.hostNameWarning(2_000)).isPresent();
        assertThat(StartChecks.hostNameWarning(11_020))
                .contains("looking up this machine's own host name took 11 s during startup: add the name to"
                        + " /etc/hosts");
    }
}
