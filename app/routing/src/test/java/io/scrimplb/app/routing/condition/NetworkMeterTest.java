package io.scrimplb.app.routing.condition;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.HostLoad.Traffic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NetworkMeterTest {
    @TempDir
    Path root;

    @Test
    void onlyNetworkCardsAreCountedIfThereAreAny() throws IOException {
        Files.createDirectories(root.resolve("class/net/ens3/device"));
        write(row("lo", 1, 1) + row("ens3", 10, 20) + row("docker0", 300, 400));

        assertThat(new NetworkMeter(root, root).measure()).contains(new Traffic(10, 20));
    }

    @Test
    void totalsSurviveAnUnreadableFileAndInterfacesThatAreRemovedOrReset() throws IOException {
        NetworkMeter meter = new NetworkMeter(root, root);
        write(row("lo", 1, 1) + row("eth0", 10, 20) + row("eth1", 300, 400));
        assertThat(meter.measure()).contains(new Traffic(310, 420));

        write("eth0: 1 2\n");
        assertThat(meter.measure()).isEmpty();

        write(row("eth0", 15, 2));
        assertThat(meter.measure()).contains(new Traffic(315, 422));
    }

    private static String row(String name, long received, long sent) {
        return "  " + name + ":" + received + "  9 0 0 0 0 0 0  " + sent + " 9 0 0 0 0 0 0\n";
    }

    private void write(String rows) throws IOException {
        Files.writeString(
                Files.createDirectories(root.resolve("net")).resolve("dev"), "Inter-| Receive\n face |bytes\n" + rows);
    }
}
