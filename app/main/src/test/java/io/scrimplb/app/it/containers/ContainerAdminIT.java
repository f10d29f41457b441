package io.scrimplb.app.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The networks of the Compose file: the host publishes the admin address through one, and applications join the other. */
@Tag(Part.NETWORK)
class ContainerAdminIT {
    private static final String ADMIN = "192.168.1.1";

    @RegisterExtension
    final Rig rig = new Rig();

    private Fabric fabric;

    private String status(String from, String path) throws Exception {
        return fabric.output(
                        from,
                        "sh",
                        "-c",
                        "curl -s -m 20 -o /dev/null -w '%{http_code}' " + ADMIN + ":9494" + path + "; true")
                .strip();
    }

    @Test
    void onlyTheNetworkOfTheAdminAddressReachesIt(@TempDir Path state) throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        Rig.find("nft", "nftables");
        fabric.host("lb", 1);
        fabric.host("application", 2);
        fabric.behindNat("host", "lb");
        fabric.output("application", "ip", "route", "add", ADMIN, "via", fabric.address(1));
        rig.scrimp("lb")
                .property("scrimp.bridged", true)
                .environment("STATE_DIRECTORY", state.toString())
                .environment("SCRIMP_ADMIN_ADDRESS", ADMIN + ":9494")
                .under(fabric.on("lb"))
                .start()
                .awaitLog("load balancer ready");

        assertThat(status("application", "/")).isEqualTo("000");
        assertThat(status("host", "/")).isEqualTo("200");
        assertThat(status("host", "/healthz")).isEqualTo("401");
        assertThat(status("lb", "/healthz")).isEqualTo("200");
    }
}
