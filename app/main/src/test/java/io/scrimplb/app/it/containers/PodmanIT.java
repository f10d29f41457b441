package io.scrimplb.app.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Podman;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Real containers, found by their labels. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag(Part.PROGRAMS)
class PodmanIT {
    /**
     * At SIGTERM it closes its kept connections at once, as most servers do. It ends only after a second without requests, so the test
     * hangs if a container that stops goes on getting some.
     */
    private static final String APPLICATION = """
            import http.server, select, signal, socket, time
            kept, last, stopping = set(), [0], []
            class Handler(http.server.BaseHTTPRequestHandler):
                protocol_version, wbufsize = "HTTP/1.1", -1
                def do_POST(self):
                    last[0] = time.monotonic()
                    self.rfile.read(int(self.headers["Content-Length"]))
                    time.sleep(0.02)
                    body = (socket.gethostname() + " VERSION").encode()
                    self.send_response(200)
                    self.send_header("Content-Length", len(body))
                    self.end_headers()
                    self.wfile.write(body)
                    if not self.close_connection: kept.add(self.connection)
                def log_message(*ignored): pass
            class Server(http.server.ThreadingHTTPServer):
                request_queue_size, daemon_threads = 512, False
            # The handler takes no lock, because it may interrupt the holder.
            signal.signal(signal.SIGTERM, lambda *ignored: stopping.append(True))
            server = Server(("", 80), Handler)
            while True:
                while stopping and kept:
                    try: kept.pop().shutdown(socket.SHUT_RDWR)
                    except OSError: pass
                quiet = len(stopping) > 0 and time.monotonic() - last[0] > 1
                # Closing the port would reset the connections that wait there.
                if select.select([server], [], [], 0 if quiet else 0.01)[0]:
                    server.handle_request()
                    last[0] = time.monotonic()
                elif quiet: break
            server.server_close()
            """;

    /** Answers with the time at which it began to listen. */
    private static final String SLEEPER = """
            import http.server, os, signal, time
            class Handler(http.server.BaseHTTPRequestHandler):
                def do_GET(self):
                    self.send_response(200)
                    self.send_header("Content-Length", len(listening))
                    self.end_headers()
                    self.wfile.write(listening)
                def log_message(*ignored): pass
            class Server(http.server.ThreadingHTTPServer):
                request_queue_size = 512
            signal.signal(signal.SIGTERM, lambda *ignored: os._exit(0))
            server = Server(("", 80), Handler)
            listening = b"%d" % (time.time() * 1000)
            server.serve_forever()
            """;

    /** Sends fifty requests at once. Prints when it began, when the first response came, and each different body. */
    private static final String FIFTY = """
            import select, socket, time
            clients = [socket.create_connection(("127.0.0.1", 80)) for _ in range(50)]
            print(int(time.time() * 1000))
            for client in clients: client.sendall(b"GET / HTTP/1.0\\r\\nHost: wiki.test\\r\\n\\r\\n")
            select.select(clients, [], [])
            print(int(time.time() * 1000))
            for body in {client.makefile().read().split("\\n\\n", 1)[1] for client in clients}: print(body)
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void noPostFailsWhileAServiceIsScaledAndItsImageIsReplaced() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("one", APPLICATION.replace("VERSION", "one"));
        podman.image("two", APPLICATION.replace("VERSION", "two"));
        Scrimp balancer = rig.scrimp("lb")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .start();
        balancer.awaitLog("load balancer ready");
        rig.scrimp("backend", "--join", "127.0.0.1", "--docker")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .environment("DOCKER_HOST", "unix://" + podman.socket())
                .start();
        create(podman, "web-1", "one");
        podman.command("start", "web-1");
        balancer.awaitLog("application web: routed");
        Scrimp posters = rig.main(Posters.class, fabric, "host", "80", "shop.test");
        awaitAnswer(posters, "web-1 one");

        create(podman, "web-2", "one", "--health-cmd", "/bin/true");
        create(podman, "web-3", "one");
        podman.command("start", "web-2", "web-3");
        awaitAnswer(posters, "web-3 one");
        assertThat(posters.stdout()).as("before it is healthy").doesNotContain("answered web-2 one");
        podman.command("healthcheck", "run", "web-2");
        long healthy = System.nanoTime();
        awaitAnswer(posters, "web-2 one");
        Figures.tell("a healthy container is served after", Figures.since(healthy));
        podman.command("stop", "web-2", "web-3");
        podman.command("rm", "web-2", "web-3");

        // As Compose does it: for a moment, no container runs.
        create(podman, "web-4", "two");
        podman.command("stop", "web-1");
        assertThat(podman.command("inspect", "--format", "{{.State.ExitCode}}", "web-1"))
                .isEqualTo("0");
        podman.command("rm", "web-1");
        podman.command("start", "web-4");
        awaitAnswer(posters, "web-4 two");

        posters.say("end");
        Figures.tell(
                "POSTs while containers came and went",
                posters.awaitStdout(line -> line.startsWith("sent "), "its sum"));
        assertThat(posters.stdout()).noneMatch(line -> line.startsWith("failed"));
    }

    @Test
    void aLoadBalancerServesContainersItselfAndLosesNoPostWhileItOrTheyAreReplaced() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("one", APPLICATION.replace("VERSION", "one"));
        podman.image("two", APPLICATION.replace("VERSION", "two"));
        create(podman, "web-1", "one");
        podman.command("start", "web-1");
        Scrimp first = balancerWithContainers(fabric, podman);
        first.awaitLog("load balancer ready");
        Scrimp posters = rig.main(Posters.class, fabric, "host", "80", "shop.test");
        awaitAnswer(posters, "web-1 one");

        Scrimp second = balancerWithContainers(fabric, podman, "--replace");
        assertThat(first.awaitExit()).as(first::report).isZero();
        create(podman, "web-2", "two");
        podman.command("stop", "web-1");
        podman.command("rm", "web-1");
        podman.command("start", "web-2");
        awaitAnswer(posters, "web-2 two");

        posters.say("end");
        posters.awaitStdout(line -> line.startsWith("sent "), "its sum");
        assertThat(posters.stdout()).noneMatch(line -> line.startsWith("failed"));
        assertThat(lines(second, "equivalent to root")).hasSize(1);
        assertThat(lines(second, "tunnel")).isEmpty();
    }

    @Test
    void aMemberOfAPodIsServedOnlyWhileThePodHasItsNetwork() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("wiki", SLEEPER);
        podman.image(
                "idle",
                "import os, signal; signal.signal(signal.SIGTERM, lambda *ignored: os._exit(0)); signal.pause()");
        podman.command(
                "pod",
                "create",
                "--name=pod",
                "--share=net",
                "--share-parent=false",
                "--infra-name=infra",
                "--infra-image=idle",
                "--infra-command=/usr/bin/python3 /app.py",
                "--volume=/usr:/usr:ro");
        podman.command(
                "create",
                "--name=wiki",
                "--pod=pod",
                "--label=scrimp.domains=wiki.test",
                "--label=scrimp.port=80",
                "wiki");
        podman.command("pod", "start", "pod");
        Scrimp balancer = balancerWithContainers(fabric, podman);
        awaitWiki(fabric);

        podman.command("stop", "infra");
        balancer.awaitLog("has lost the network of infra");

        podman.command("pod", "restart", "pod");
        awaitWiki(fabric);
    }

    private void awaitWiki(Fabric fabric) {
        List<String> curl = new ArrayList<>(fabric.on("host"));
        curl.addAll(List.of("curl", "--fail", "--noproxy", "*", "--header", "Host: wiki.test", "http://127.0.0.1/"));
        Waiting.until(
                "the wiki answers",
                () -> rig.installed("env", "coreutils", directory, Map.of(), curl.toArray(String[]::new))
                                .awaitExit()
                        == 0);
    }

    @Test
    void aLoadBalancerWakesAContainerAndPutsItToSleep() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("wiki", SLEEPER);
        podman.create("wiki", "wiki", "--label=scrimp.domains=wiki.test", "--label=scrimp.sleep-after=2s");
        Scrimp balancer = balancerWithContainers(fabric, podman);
        balancer.awaitLog("wiki is not running");
        balancer.awaitLog("load balancer ready");

        assertThat(fiftyRequests(fabric)).hasSize(3).allMatch(line -> line.matches("[0-9]+"));

        balancer.awaitLog("wiki sleeps");
        assertThat(podman.command("inspect", "--format", "{{.State.Running}}", "wiki"))
                .isEqualTo("false");
    }

    private Scrimp balancerWithContainers(Fabric fabric, Podman podman, String... flags) throws Exception {
        return rig.scrimp(Stream.concat(Stream.of("lb", "--docker"), Stream.of(flags))
                        .toArray(String[]::new))
                .under(fabric.on("host"))
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .environment("DOCKER_HOST", "unix://" + podman.socket())
                .start();
    }

    /** Returns the output of {@link #FIFTY}. */
    private List<String> fiftyRequests(Fabric fabric) throws Exception {
        List<String> command = new ArrayList<>(fabric.on("host"));
        command.addAll(List.of("python3", "-IS", "-c", FIFTY));
        Scrimp clients = rig.installed("env", "coreutils", directory, Map.of(), command.toArray(String[]::new));
        assertThat(clients.awaitExit()).as(clients::report).isZero();
        return clients.stdout();
    }

    @Test
    void onlyTheLabelsOfAContainerCountAndNotThoseOfItsImage() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("plain", SLEEPER);
        podman.create("original", "plain", "--label=scrimp.name=vault", "--label=scrimp.domains=vault.test");
        podman.command("commit", "--quiet", "original", "labelled");
        podman.command("rm", "original");
        podman.create("inherits", "labelled");
        podman.create("own", "labelled", "--label=scrimp.domains=own.test");

        Scrimp backend = rig.scrimp("backend", "--join", "127.0.0.1", "--docker")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .environment("DOCKER_HOST", "unix://" + podman.socket())
                .start();
        Scrimp balancer = rig.scrimp("lb")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .start();

        backend.awaitLog("container inherits is not served: its settings are inherited from its image");
        balancer.awaitLog("application own");
        assertThat(balancer.stderr()).noneMatch(line -> line.contains("vault"));
    }

    @Test
    void fiftyRequestsAtOnceWakeASleepingContainerOnce() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("wiki", SLEEPER);
        podman.create("wiki", "wiki", "--label=scrimp.domains=wiki.test", "--label=scrimp.sleep-after=2s");
        Scrimp balancer = rig.scrimp("lb")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .start();
        balancer.awaitLog("load balancer ready");
        Scrimp backend = rig.scrimp("backend", "--join", "127.0.0.1", "--docker")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .environment("DOCKER_HOST", "unix://" + podman.socket())
                .start();
        backend.awaitLog("wiki is not running");
        backend.awaitLog("the tunnel to");
        balancer.awaitLog("application wiki: routed");

        List<Duration> added = new ArrayList<>();
        for (int round = 1; round <= TestSize.of(2, 3); round++) {
            List<String> output = fiftyRequests(fabric);
            assertThat(output)
                    .as("all are answered by one run of the container")
                    .hasSize(3)
                    .allMatch(line -> line.matches("[0-9]+"));
            int sleeps = round;
            Waiting.until("it sleeps again", () -> lines(backend, "wiki sleeps").size() == sleeps);
            assertThat(lines(backend, "woke up in")).hasSize(round);
            added.add(added(output, lines(backend, "woke up in").get(round - 1)));
        }
        assertThat(podman.command("inspect", "--format", "{{.State.Running}}", "wiki"))
                .isEqualTo("false");
        Figures.tell("added to the start of a sleeping container", added);
    }

    @Test
    void aReplacementWakesOnlyTheRequestedContainerBehindATunnel() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("host", 11);
        Podman podman = new Podman(rig, fabric, "host", directory);
        podman.image("wiki", SLEEPER);
        podman.create("wiki", "wiki", "--label=scrimp.domains=wiki.test", "--label=scrimp.sleep-after=1h");
        podman.create("blog", "wiki", "--label=scrimp.domains=blog.test", "--label=scrimp.sleep-after=1h");
        Rig.Launch launch = rig.scrimp("lb", "--replace")
                .under(fabric.on("host"))
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET);
        Scrimp first = launch.start();
        first.awaitLog("load balancer ready");
        Scrimp backend = rig.scrimp("backend", "--join", "127.0.0.1", "--docker", "--tunnel", "on")
                .under(fabric.on("host"))
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .environment("DOCKER_HOST", "unix://" + podman.socket())
                .start();
        backend.awaitLog("wiki is not running");
        backend.awaitLog("the tunnel to");
        first.awaitLog("application wiki: routed");

        launch.start().awaitLog("using epoll");

        assertThat(fiftyRequests(fabric)).hasSize(3).allMatch(line -> line.matches("[0-9]+"));
        assertThat(first.awaitExit()).isZero();
        assertThat(podman.command("inspect", "--format", "{{.State.Running}}", "blog"))
                .isEqualTo("false");
    }

    private static List<String> lines(Scrimp process, String words) {
        return process.stderr().stream().filter(line -> line.contains(words)).toList();
    }

    /** From the requests until the backend asks the engine, and from the moment in which the container listens until the first response. */
    private static Duration added(List<String> times, String awake) {
        long asked = Instant.parse(awake.split(" ", 2)[0]).toEpochMilli()
                - Long.parseLong(awake.replaceAll(".* woke up in ([0-9]+) ms", "$1"));
        long before = asked - Long.parseLong(times.get(0));
        long after = Long.parseLong(times.get(1)) - Long.parseLong(times.get(2));
        Figures.tell("added before and after one start", before + " ms and " + after + " ms");
        return Duration.ofMillis(before + after);
    }

    private static void create(Podman podman, String name, String image, String... options) throws Exception {
        List<String> all = new ArrayList<>(List.of(options));
        // The longer wait is for a busy machine.
        Stream.of(
                        "scrimp.domains=shop.test",
                        "com.docker.compose.service=web",
                        "scrimp.queue-timeout=1m",
                        "scrimp.queue-size=1000")
                .forEach(label -> all.add("--label=" + label));
        podman.create(name, image, all.toArray(String[]::new));
    }

    private static void awaitAnswer(Scrimp posters, String body) {
        posters.awaitStdout(("answered " + body)::equals, "an answer of " + body);
    }
}
