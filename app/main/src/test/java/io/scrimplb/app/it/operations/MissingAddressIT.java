package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Machine;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A configured address that this machine does not have. {@code LateAddressIT} lets such addresses appear. */
@Tag(Part.SLOW)
class MissingAddressIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @Test
    void sitesAreServedWithoutItButATypoReplacesNoProcess(@TempDir Path directory) throws Exception {
        String shop = "shop=" + rig.closing(TestEndpoint.named("shop")).port() + ",shop.test";
        Machine machine = new Machine(rig, directory);
        machine.config().put("bind-address", "10.255.254.253");
        Scrimp first = machine.startBalancer("--app", shop);
        Waiting.routed(machine.defaultPort(), "shop.test", "shop");
        assertThat(machine.admin().status().path("problems").toString()).contains("address-missing", "10.255.254.253");

        machine.config().put("bind-address", "10.255.254.235");
        Scrimp reload = machine.start("reload");
        assertThat(reload.awaitExit()).as(reload::report).isEqualTo(3);
        assertThat(reload.report()).contains("bind-address 10.255.254.235");
        Scrimp typo = machine.start("lb", "--app", shop, "--replace");

        assertThat(typo.awaitExit()).as(typo::report).isEqualTo(3);
        typo.awaitLog("bind-address 10.255.254.235");
        assertThat(first.isAlive()).isTrue();
        Waiting.routed(machine.defaultPort(), "shop.test", "shop");

        first.awaitLog("can be replaced again");
        machine.config().put("bind-address", "10.255.254.253");
        machine.start("lb", "--app", shop, "--replace");

        first.awaitLog("has taken over");
        assertThat(first.awaitExit()).isZero();
        Waiting.routed(machine.defaultPort(), "shop.test", "shop");
    }

    @Test
    void aProcessThatWasNotReplacedIgnoresTheReloadedSettingsThatNeedARestart(@TempDir Path directory)
            throws Exception {
        Machine machine = new Machine(rig, directory);
        Scrimp first = machine.startBalancer();
        machine.config().put("admin-address", "10.255.254.235:9494").put("admin-token", Site.SECRET);
        machine.run("reload");

        assertThat(machine.start("lb", "--replace").awaitExit()).isEqualTo(3);

        first.awaitLog("can be replaced again");
        assertThat(machine.run("reload")).contains("need a restart", "admin-address");
    }
}
