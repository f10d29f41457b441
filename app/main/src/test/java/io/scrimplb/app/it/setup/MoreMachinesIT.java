package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Machine;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What the README promises for further machines, with the commands that it shows. */
class MoreMachinesIT {
    private static final String HOST = "shop.test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    @Tag(Part.SLOW)
    void anInvitationRequestedDuringStartupCausesNoInternalError() throws Exception {
        Machine first = machine("first");
        Scrimp balancer = first.start("lb");

        first.awaitLine("invite", "scrimp backend --join .*");

        assertThat(balancer.report()).doesNotContain("please report this");
    }

    @Test
    void anInvitedMachineIsServedThroughATunnelUntilItIsRevoked() throws Exception {
        Machine first = machine("first");
        first.startBalancer();
        Machine home = machine("home");
        home.config().putObject("backend-config").put("tunnel", "on");
        String invitation = invitation(first.run("invite", "home"));

        home.start("backend", "--join", invitation, "--app", application("shop", port));
        Waiting.routed(port, HOST, "shop");
        Waiting.until(
                "the status lists it", () -> !first.admin().endpoints("shop").isEmpty());
        assertThat(first.admin().endpoints("shop"))
                .as("tunnel addresses")
                .allMatch(address -> address.startsWith("[100:"));

        Scrimp logs = machine("elsewhere").start("logs");
        assertThat(logs.awaitExit()).isNotZero();
        assertThat(logs.report()).contains("no load balancer responds", "on a machine that runs one");

        Scrimp stranger = machine("stranger").start("backend", "--join", invitation);
        assertThat(stranger.awaitExit()).isNotZero();
        assertThat(stranger.report()).contains("was already used by home");

        first.run("revoke", "home");
        Waiting.until("its route is gone", () -> first.admin().endpoints("shop").isEmpty());
    }

    @Test
    void anInvitedLoadBalancerServesWhileTheFirstOneIsDead() throws Exception {
        // The load balancers share a host, so each needs its own listen port.
        int secondPort = Ports.listen();
        Machine first = machine("first");
        Machine second = machine("second");
        first.config()
                .putObject("load-balancer-config")
                .putArray("allowed-listen-ports")
                .add(port);
        second.config()
                .putObject("load-balancer-config")
                .putArray("allowed-listen-ports")
                .add(secondPort);
        Scrimp firstProcess = first.startBalancer();
        second.startBalancer("--join", invitation(first.run("invite", "second", "--role", "lb")));
        Machine web = machine("web");
        web.start(
                "backend",
                "--join",
                invitation(first.run("invite", "web")),
                "--app",
                application("shop", port),
                "--app",
                application("blog", secondPort));
        Waiting.routed(port, HOST, "shop");
        Waiting.routed(secondPort, "blog.test", "blog");

        firstProcess.kill();
        firstProcess.awaitExit();

        assertThat(HttpClientConnection.get(secondPort, "blog.test", "/").body())
                .isEqualTo("blog");
        web.start("add", application("wiki", secondPort));
        Waiting.routed(secondPort, "wiki.test", "wiki");
    }

    /** No application has a domain, so the CA is never contacted. */
    @Test
    @Tag(Part.SLOW)
    void anInvitedLoadBalancerTakesOverTheAcmeSettings() throws Exception {
        Machine first = machine("first");
        first.config().putObject("load-balancer-config").put("https-redirect-port", port);
        first.startBalancer("--acme", "me@example.com");
        String command = first.run("invite", "second", "--role", "lb");

        assertThat(command).matches("scrimp lb --join \\S+");

        Machine second = machine("second");
        second.config().putObject("load-balancer-config").put("https-redirect-port", Ports.listen());
        second.startBalancer("--join", invitation(command)).awaitLog("using the ACME server");
    }

    @Test
    @Tag(Part.SLOW)
    void addAndDeploySayThatTheOperatorHasDrainedTheBackend() throws Exception {
        Machine first = machine("first");
        first.config()
                .putObject("load-balancer-config")
                .putArray("allowed-listen-ports")
                .add(port);
        first.startBalancer();
        Machine web = machine("web");
        web.start("backend", "--join", invitation(first.run("invite", "web")), "--app", application("shop", port));
        Waiting.routed(port, HOST, "shop");
        first.run("drain", "--backend", "web");

        Scrimp add = web.start("add", application("wiki", port));

        assertThat(add.awaitExit()).isZero();
        assertThat(add.report()).contains("'scrimp drain --backend web --undo'");
        assertThat(web.run("deploy", "shop", "--", "true")).contains("scrimp drain --backend", "still drained");
        String target = String.valueOf(rig.closing(TestEndpoint.named("new")).port());
        assertThat(web.run("deploy", "shop", "--to", target)).contains("scrimp drain --backend");
    }

    @Test
    void twoMachinesShareTheRequestsAndOneTakesOverWhenTheOtherDies() throws Exception {
        Site site = new Site(rig, directory);
        Admin admin = site.balancer().admin();
        TestEndpoint staying = rig.closing(TestEndpoint.named("staying"));
        TestEndpoint dying = rig.closing(TestEndpoint.named("dying"));
        Scrimp backend = site.backend("shop", dying.port(), HOST, port);
        site.embeddedBackend("shop", staying.port(), HOST, port);
        Waiting.until("both answer", () -> answers().equals(Set.of("staying", "dying")));

        // The dead application is still announced, so only retries can save these requests.
        dying.close();
        assertThat(answers()).containsExactly("staying");

        backend.kill();
        Waiting.until(
                "the dead machine is removed",
                () -> admin.endpoints("shop").equals(List.of("127.0.0.1:" + staying.port())));
        assertThat(answers()).containsExactly("staying");
    }

    @Test
    @Tag(Part.SLOW)
    void anIncompatibleVersionWaitsUntilItIsPromotedAndCanBeRolledBack() throws Exception {
        Site site = new Site(rig, directory);
        Admin admin = site.balancer().admin();
        site.backend("shop-1.0.0", rig.closing(TestEndpoint.named("old")).port(), HOST, port);
        Waiting.routed(port, HOST, "old");
        site.backend("shop-2.0.0", rig.closing(TestEndpoint.named("new")).port(), HOST, port);
        Waiting.until(
                "both versions are announced", () -> admin.endpoints("shop").size() == 2);
        assertThat(answers()).containsExactly("old");

        String address = "--admin-address=127.0.0.1:" + admin.port();
        assertThat(rig.scrimp("deploy", address, "shop", "--promote", "--version", "2.0.0")
                        .start()
                        .awaitExit())
                .isZero();
        Waiting.until("only the new version serves", () -> answers().equals(Set.of("new")));

        assertThat(rig.scrimp("deploy", address, "shop", "--rollback", "--version", "2.0.0")
                        .start()
                        .awaitExit())
                .isZero();
        Waiting.until("only the old version serves", () -> answers().equals(Set.of("old")));
    }

    private Machine machine(String name) throws IOException {
        return new Machine(rig, directory.resolve(name));
    }

    /** Starts an application that answers with its name, and returns the value of {@code --app} for it. */
    private String application(String name, int listenPort) throws IOException {
        return name + "=" + rig.closing(TestEndpoint.named(name)).port() + "," + name + ".test@" + listenPort;
    }

    private static String invitation(String printedCommand) {
        assertThat(printedCommand).matches("scrimp (backend|lb) --join \\S+");
        return printedCommand.substring(printedCommand.lastIndexOf(' ') + 1);
    }

    /** The distinct response bodies of twenty requests. */
    private Set<String> answers() throws IOException {
        Set<String> bodies = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            bodies.add(HttpClientConnection.get(port, HOST, "/").body());
        }
        return bodies;
    }
}
