package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.TrustPort;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LockedOutMachinesTest {
    private final LockedOutMachines machines = new LockedOutMachines();
    private long now;

    private void refused(String credential, String name, String address) {
        machines.refused(
                new TrustPort.LockedOut(new CredentialRef(credential, ""), name, address, Optional.empty()), now);
    }

    @Test
    void oneTokenFillsNoListWhateverNamesAndAddressesItUses() {
        for (int i = 0; i < 100; i++) {
            refused("evil", "name" + i, "10.0.0." + i % 50);
        }
        refused("other", "web1", "10.0.1.1");

        assertThat(machines.list(0)).map(TrustPort.LockedOut::name).containsExactly("name0", "name1", "name2", "web1");
        machines.accepted("web1", "10.0.1.1");
        assertThat(machines.list(0)).hasSize(3);
    }

    @Test
    void aMachineIsListedForTwentySecondsAfterItsLastAttempt() {
        refused("old", "web1", "10.0.1.1");
        now += TimeUnit.SECONDS.toNanos(15);
        refused("old", "web1", "10.0.1.1");

        now += TimeUnit.SECONDS.toNanos(20);
        assertThat(machines.list(now)).hasSize(1);
        assertThat(machines.list(now + 1)).isEmpty();
    }

    @Test
    void atMostThirtyMachinesAreListed() {
        for (int i = 0; i < 31; i++) {
            refused("token" + i, "web", "10.0.1.1");
        }

        assertThat(machines.list(0)).hasSize(30);
    }
}
