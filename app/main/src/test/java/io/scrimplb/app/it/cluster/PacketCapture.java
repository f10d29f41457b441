package io.scrimplb.app.it.cluster;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What an eavesdropper at the switch of a {@link Fabric} sees: the packets between all its hosts, recorded by tcpdump. */
final class PacketCapture {
    private static final String END = "end-of-capture";

    private final Fabric fabric;
    private final Path file;
    private final Scrimp tcpdump;

    private PacketCapture(Fabric fabric, Path file, Scrimp tcpdump) {
        this.fabric = fabric;
        this.file = file;
        this.tcpdump = tcpdump;
    }

    /**
     * Returns when tcpdump records. Clients of a load balancer speak clear text too, so run them on its own host, or leave them out.
     *
     * @param filter of tcpdump, such as {@code not port 8080}; empty for all packets
     */
    static PacketCapture start(Rig rig, Fabric fabric, Path directory, String filter) throws IOException {
        Path file = Files.createTempFile(directory, "capture", ".pcap");
        List<String> command = new ArrayList<>(fabric.on("sw"));
        command.add(Rig.find("tcpdump", "tcpdump").toString());
        command.addAll(
                List.of("-Z", "root", "-i", "any", "-B", "16384", "--immediate-mode", "-U", "-w", file.toString()));
        if (!filter.isEmpty()) {
            command.add("udp or (" + filter + ")");
        }
        Scrimp tcpdump = rig.installed("env", "coreutils", directory, Map.of(), command.toArray(String[]::new));
        tcpdump.awaitLog("listening on");
        return new PacketCapture(fabric, file, tcpdump);
    }

    /** Ends the capture, and returns its bytes as characters. A last packet proves that it is complete, and shows clear text. */
    String stop() throws IOException, InterruptedException {
        Waiting.until("the last packet is recorded", () -> {
            fabric.output("sw", "bash", "-c", "echo " + END + " >/dev/udp/127.0.0.1/9");
            return text().contains(END);
        });
        tcpdump.term();
        tcpdump.awaitExit();
        return text();
    }

    private String text() throws IOException {
        return Files.readString(file, StandardCharsets.ISO_8859_1);
    }
}
