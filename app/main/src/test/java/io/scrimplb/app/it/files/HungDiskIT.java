package io.scrimplb.app.it.files;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Serves many sites from a FUSE file system, and then stops its process, so that every access blocks in the kernel. */
@Tag(Part.PROGRAMS)
class HungDiskIT {
    private static final int HUNG_SITES = 50;
    private static final int BIG_BYTES = 32 << 20;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void sitesOnAHungDiskFailClearlyAndDelayNoOtherApplication() throws Exception {
        requireMounts();
        TestSite files = rig.closing(new TestSite(directory));
        files.write("big.png", "x".repeat(BIG_BYTES));
        files.write("medium.png", "x".repeat(300_000));
        Path mount = Files.createDirectory(directory.resolve("mount"));
        Scrimp fuse =
                rig.program(Rig.find("bindfs", "bindfs"), "-f", files.root().toString(), mount.toString());
        try {
            Waiting.until("the file system is mounted", () -> Files.exists(mount.resolve("a.txt")));
            hangAndRecover(fuse, mount, files.root());
        } finally {
            fuse.signal("CONT");
            unmount(mount);
        }
    }

    private void hangAndRecover(Scrimp fuse, Path mount, Path healthy) throws Exception {
        int port = Ports.listen();
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> {
            ArrayNode backends = config.putObject("load-balancer-config").putArray("static-backends");
            for (int i = 0; i <= HUNG_SITES; i++) {
                String name = i < HUNG_SITES ? "hung" + i : "site";
                backends.addObject()
                        .put("name", name)
                        .put("domains", name + ".test")
                        .put("listen-port", port)
                        .put("files", (i < HUNG_SITES ? mount : healthy).toString());
            }
        });
        int origin = rig.closing(new TestSite(directory.resolve("origin"))).serve();
        site.embeddedBackend("proxied", origin, "proxied.test", port);
        Waiting.routed(port, "proxied.test", "home");
        RawHttp download = rig.closing(new RawHttp(port));
        download.begin("GET /big.png", "Host: hung0.test");
        assertThat(download.head().status()).isEqualTo(200);

        fuse.signal("STOP");
        List<RawHttp> waiting = new ArrayList<>();
        for (int i = 0; i < 4 * HUNG_SITES; i++) {
            RawHttp client = rig.closing(new RawHttp(port));
            client.begin("GET /a.txt", "Host: hung" + i % HUNG_SITES + ".test");
            waiting.add(client);
        }
        AtomicLong slowestNanos = new AtomicLong();
        Waiting.until("the problem is reported", () -> {
            long start = System.nanoTime();
            assertThat(ask(port, "GET /medium.png").body()).hasSize(300_000);
            assertThat(ask(port, "GET /", "Host: proxied.test").body()).isEqualTo("home");
            slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
            return problems(balancer).contains("The disk of hung" + (HUNG_SITES - 1) + " is not responding");
        });

        Duration slowest = Duration.ofNanos(slowestNanos.get());
        Figures.tell("slowest pair of requests beside " + HUNG_SITES + " hung sites", slowest.toMillis() + " ms");
        assertThat(slowest).isLessThan(DiskQueue.TIMEOUT.dividedBy(4));
        for (RawHttp client : waiting) {
            RawHttp.Reply reply = client.reply();
            assertThat(reply.status()).isEqualTo(503);
            assertThat(reply.body()).contains("the disk that stores this site is not responding");
        }
        assertThatThrownBy(() -> download.bytes(BIG_BYTES))
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(SocketTimeoutException.class);
        Site.replace(balancer.file(), Files.readString(balancer.file()).replace(healthy.toString(), healthy + "/docs"));
        balancer.process().signal("USR1");
        Waiting.routed(port, "site.test", "docs");

        fuse.signal("CONT");
        Waiting.until("the problem is gone", () -> !problems(balancer).contains("is not responding"));
        Waiting.routed(port, "hung0.test", "home");
    }

    @Test
    void aMountReplacesAFileThatIsRequestedAllTheTime() throws Exception {
        requireMounts();
        TestSite files = rig.closing(new TestSite(directory));
        int port = files.serve();
        for (int i = 0; i < 3; i++) {
            assertThat(ask(port, "GET /").body()).isEqualTo("home");
        }
        try {
            new ProcessBuilder(
                            "mount",
                            "--bind",
                            files.root() + "/docs",
                            files.root().toString())
                    .start()
                    .waitFor();
            Waiting.until(
                    "the new page is served",
                    Duration.ofSeconds(10),
                    () -> ask(port, "GET /").body().equals("docs"));
        } finally {
            unmount(files.root());
        }
    }

    private static void requireMounts() {
        if (!System.getProperty("user.name").equals("root") || !Files.exists(Path.of("/dev/fuse"))) {
            Prerequisite.missing("this test needs root and FUSE");
        }
    }

    private static void unmount(Path mount) throws Exception {
        new ProcessBuilder("umount", "--lazy", mount.toString()).start().waitFor();
    }

    private static String problems(Site.Balancer balancer) throws IOException {
        return balancer.admin().get("/api/v1/problems").body();
    }
}
