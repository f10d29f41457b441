package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.registry.HostileAnnouncements;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.jgroups.JGroupsMembership;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.seed.provider.SeedProviders;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members with join tokens announce at random, over connections that they are entitled to, while one with the secret changes its
 * application. {@code -Dscrimp.hostile.seconds=600} makes that take longer, {@code -Dscrimp.hostile.seed=1} repeats a run.
 */
@Tag(Part.FLOODS)
class HostileMemberIT {
    private static final Duration TIME = Duration.ofSeconds(Long.getLong("scrimp.hostile.seconds", TestSize.of(3, 6)));
    private static final long SEED = Long.getLong("scrimp.hostile.seed", 20261218);

    /** What is alive of the load balancer's 128 MB after a collection. */
    private static final long MAX_LIVE_BYTES = 64L << 20;
    /** From a change to the first request that is served by it. Up to 2 s are a pause; the work takes long on a busy machine. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(60);
    /** Between two announcements of one hostile member. */
    private static final long PAUSE_MILLIS = TestSize.of(250, 50);

    /** Domains of each member's token; none means any. Their ports are limited. */
    private static final List<List<String>> TOKENS =
            List.of(List.of("*.example.com"), List.of("*.example.com", "*.example.org"), List.of());

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private Site site;

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void anHonestApplicationChangesWhateverTokenHoldersAnnounce() throws Exception {
        int port = Ports.listen();
        TestEndpoint origin = rig.closing(TestEndpoint.named("honest"));
        site = new Site(rig, directory);
        Site.Balancer balancer =
                site.balancer(config -> config.put("cluster-secret", secret.reveal()), Rig.smallJvmWith("-Xmx128m"));
        Membership honest = join(Credentials.of(secret, null));
        List<Thread> attackers = new ArrayList<>();
        for (int i = 0; i < TOKENS.size(); i++) {
            Claims claims = new Claims(TOKENS.get(i), List.of(new PortRange(2, 65_535)));
            JoinToken token =
                    JoinToken.create(secret, Role.BACKEND, claims, Instant.now().plusSeconds(600));
            Membership member = join(Credentials.of(token));
            Random random = new Random(SEED + i);
            attackers.add(new Thread(() -> announceAtRandom(member, random), "hostile-" + i));
        }
        attackers.forEach(Thread::start);
        rig.closing((AutoCloseable) () -> attackers.forEach(Thread::interrupt));

        long start = System.nanoTime();
        List<Duration> delays = new ArrayList<>();
        long live = 0;
        for (int change = 0; change < 3 || Figures.since(start).compareTo(TIME) < 0; change++) {
            String host = "h" + change + ".honest.test";
            honest.announce(new Announcement(change + 1, null, List.of(shop(host, port, origin.port()))));
            delays.add(Waiting.until(
                    "seed " + SEED + ": change " + change + " is in force",
                    MAX_DELAY,
                    () -> HttpClientConnection.get(port, host, "/").body().equals("honest")));
            live = Math.max(live, liveBytes(balancer.process().pid()));
            assertThat(live).as("seed %d, change %d: bytes alive", SEED, change).isLessThan(MAX_LIVE_BYTES);
        }
        Figures.tell("an honest change beside hostile members", delays);
        Figures.tell("heap alive beside hostile members", live / 1024 + " KB");
        assertThat(attackers).allMatch(Thread::isAlive);
        assertThat(balancer.process().report()).doesNotContain("OutOfMemoryError", "please report this");
    }

    private static Application shop(String host, int listenPort, int applicationPort) {
        return Application.named("shop")
                .withDomains(List.of(host))
                .withListenPort(listenPort)
                .withPort(applicationPort);
    }

    private static void announceAtRandom(Membership member, Random random) {
        try {
            for (int revision = 1; true; revision++) {
                // Some are larger than a member with a token may send.
                int bytes = WireLimits.TOKEN_MESSAGE_BYTES * (random.nextInt(10) == 0 ? 2 : 1) - 2_000;
                member.announce(new Announcement(revision, null, HostileAnnouncements.fitting(random, bytes)));
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException over) {
            Thread.currentThread().interrupt();
        }
    }

    private Membership join(Credentials credentials) throws Exception {
        InetAddress here = InetAddress.getLoopbackAddress();
        Membership member = JGroupsMembership.start(
                new MembershipSpec("scrimp", Role.BACKEND, "member", here, 0, 0, null, 0, 128L << 20),
                credentials,
                SeedProviders.create(
                        "file", Site.object().put("path", site.seedFile().toString())),
                new MembershipEvents() {
                    @Override
                    public void viewChanged(ClusterView view) {}

                    @Override
                    public void announced(Member of, Announcement announcement, MemberFacts facts) {}
                });
        rig.closing(member);
        Waiting.until(
                "a member sees the load balancer",
                () -> member.view().members().stream().anyMatch(other -> other.role() == Role.LOAD_BALANCER));
        return member;
    }

    /** After a collection. */
    private static long liveBytes(long pid) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Rig.thisJava().resolveSibling("jcmd").toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        Long.toString(pid),
                        "GC.class_histogram")
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
        String total = said.lines()
                .filter(line -> line.startsWith("Total"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(total.trim().split("\\s+")[2]);
    }
}
