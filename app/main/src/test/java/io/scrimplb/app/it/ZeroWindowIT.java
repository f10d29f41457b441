package io.scrimplb.app.it;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An HTTP/2 client asks for large responses and never opens its window. The kernel tells, through {@code ss}, what that costs. */
@Tag(Part.FLOODS)
class ZeroWindowIT {
    private static final long MAX_KERNEL_BYTES = 16_000_000;
    private static final int LARGE = 40 << 20;

    /** The sockets are measured from the start, until the attack has lasted this long and the other client has made so many requests. */
    private static final long ATTACK_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final int REQUESTS = 200;
    private static final int REQUESTS_PER_SAMPLE = 10;

    /** The memory of the receive queue and of the send queue. */
    private static final Pattern QUEUES = Pattern.compile("skmem:\\(r(\\d+),.*?,w(\\d+),");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int asked;
    private int served;

    @ParameterizedTest(name = "{0} connections with {1} requests, {2} MB")
    @CsvSource({"1,64,512", "6,128,512", "1,64,128", "6,128,128"})
    void theAttackerPinsLittleAndAnotherClientIsServed(int connections, int requests, long megabytes) throws Exception {
        Prerequisite.program("ss");
        TestEndpoint origin = rig.closing(TestEndpoint.of((request, in, out) -> answer(request.target(), out)));
        int port = Ports.listen();
        new Site(rig, directory)
                .balancer(
                        config -> config.putObject("load-balancer-config")
                                .putArray("static-backends")
                                .addObject()
                                .put("name", "web")
                                .put("listen-port", port)
                                .putArray("addresses")
                                .add("127.0.0.1:" + origin.port()),
                        Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(megabytes << 20)));
        Waiting.routed(port, "a", "served");

        InetAddress loopback = InetAddress.getLoopbackAddress();
        for (int i = 0; i < connections; i++) {
            Socket attacker = rig.closing(new Socket(loopback, port, InetAddress.getByName("127.0.0.2"), 0));
            attacker.getOutputStream().write(Flood.largeResponsesWithoutWindow(requests));
        }
        long ofProxy = 0;
        long ofApplication = 0;
        for (long begin = System.nanoTime(); asked < REQUESTS || System.nanoTime() - begin < ATTACK_NANOS; ) {
            ofProxy = Math.max(ofProxy, queuedBytes("sport = :" + port + " or dport = :" + origin.port()));
            ofApplication = Math.max(ofApplication, queuedBytes("sport = :" + origin.port()));
            for (int i = 0; i < REQUESTS_PER_SAMPLE; i++) {
                ask(port);
            }
        }

        Figures.tell(
                connections + " x " + requests + " requests without a window",
                ofProxy / 1024 + " KiB in the load balancer's sockets, " + ofApplication / 1024
                        + " KiB in the application's, " + served + " of " + asked + " other requests served");
        assertThat(ofProxy + ofApplication).isLessThan(MAX_KERNEL_BYTES);
        assertThat(served).isGreaterThanOrEqualTo(asked - asked / 100);
    }

    private void ask(int port) {
        asked++;
        try {
            served += HttpClientConnection.get(port, "a", "/").body().equals("served") ? 1 : 0;
        } catch (IOException e) {
            Figures.tell("a failed request", e.toString());
        }
    }

    private static long queuedBytes(String filter) throws IOException, InterruptedException {
        Process ss = new ProcessBuilder("ss", "-tmnH", filter).start();
        String sockets = new String(ss.getInputStream().readAllBytes(), US_ASCII);
        assertThat(ss.waitFor()).isZero();
        return QUEUES.matcher(sockets)
                .results()
                .mapToLong(queues -> Long.parseLong(queues.group(1)) + Long.parseLong(queues.group(2)))
                .sum();
    }

    private static void answer(String target, OutputStream out) throws IOException {
        if (target.equals("/")) {
            TestEndpoint.reply(out, "served");
            return;
        }
        out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + LARGE + "\r\n\r\n").getBytes(US_ASCII));
        byte[] part = new byte[64 * 1024];
        for (int sent = 0; sent < LARGE; sent += part.length) {
            out.write(part);
        }
    }
}
