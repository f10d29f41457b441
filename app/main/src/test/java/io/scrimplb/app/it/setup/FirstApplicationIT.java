package io.scrimplb.app.it.setup;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * From an empty load balancer to an application on a machine behind NAT, with HTTPS and a password. The operator uses only the console
 * in Chromium, and pastes the two commands that it prints.
 */
@Tag(Part.BROWSERS)
class FirstApplicationIT {
    private static final String VPS = "vps";
    private static final String CLIENT = "client";
    private static final String HOME = "home";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void thePageAndItsPastedCommandsAreEnough() throws Exception {
        Path root = prepareMachines();
        Browser browser = rig.closing(Browser.start(PATIENCE));
        Scrimp console = onVps("console").run();
        String link = console.awaitStdout(line -> line.contains("/#/login/"), "the link");
        browser.open("http://127.0.0.1:" + forwardAdminPort()
                + link.substring(link.indexOf("/#/")).strip());

        browser.press("Add your first application");
        browser.click("[name=machine] [value='(new)']");
        browser.click("[name=place][value=local]");
        browser.type("[name=name]", "blog");
        browser.type("[name=target]", "3000");
        browser.type("[name=domains]", "blog.example.com");
        browser.type("[name=email]", "me@example.com");
        browser.click("[name=login][value=password]");
        browser.type("[name=user-name]", "anna");
        browser.type("[name=user-password]", "open sesame");
        browser.click("#more summary");
        browser.awaitText("#yaml", "password: [\"anna:$2");
        browser.press("Save and show the command");
        browser.awaitText("#command", "scrimp backend --join");

        atHome(browser.text("#command"), "backend").start();
        browser.awaitText("#command", " add blog=");
        atHome(browser.text("#command"), "add").run();

        browser.press("Show blog");
        browser.awaitText(".hero", "Password");
        Waiting.until(
                "the application by https",
                () -> visit(root, "-u", "anna:open sesame").equals("blog"));
        assertThat(visit(root, "-o", "/dev/null", "-w", "%{http_code}")).isEqualTo("401");

        browser.click("nav a[href='#/certificates']");
        browser.awaitText("#certificates", "days left");
        browser.click("nav a[href='#/machines']");
        browser.awaitText("#machines", "Tunnel");
        browser.press("Revoke");
        browser.press("Revoke");
        Waiting.until(
                "the machine is out",
                () -> !visit(root, "-u", "anna:open sesame").equals("blog"));
    }

    /** Starts the load balancer, the application and the authority. Returns the root certificate of the latter. */
    private Path prepareMachines() throws Exception {
        Rig.find("nft", "nftables");
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.server(VPS, 1);
        fabric.server(CLIENT, 20);
        fabric.host("router", 9);
        fabric.behindNat(HOME, "router");
        Pebble pebble = rig.closing(Pebble.startOrSkip(
                directory,
                fabric.on(CLIENT),
                fabric.address(20),
                new Pebble.Validation(80, 443),
                Duration.ofDays(90),
                fabric.address(1)));
        rig.applications(fabric, HOME, "blog=127.0.0.1:3000");
        Path root = directory.resolve("root.pem");
        Waiting.until("the authority answers", () -> {
            fabric.output(CLIENT, "sh", "-c", "curl -sfk -m 30 -o " + root + " " + pebble.rootUrl() + "; true");
            return Files.exists(root) && Files.readString(root).contains("END CERTIFICATE");
        });
        String acme = "SCRIMP_ACME_";
        onVps("lb")
                .environment(acme + "DIRECTORY", pebble.directoryUrl().toString())
                .environment(acme + "CA", pebble.roots().toString())
                .environment(acme + "CHECK", "false")
                .start()
                .awaitLog("load balancer ready");
        return root;
    }

    /** Runs a printed command, from its first argument on. */
    private Rig.Launch atHome(String printed, String first) {
        return rig.scrimp(printed.substring(printed.indexOf(" " + first + " ") + 1)
                        .split(" ", -1))
                .environment(StateDirectory.VARIABLE, directory.resolve("home").toString())
                .under(fabric.on(HOME));
    }

    private Rig.Launch onVps(String command) {
        return rig.scrimp(command)
                .environment(StateDirectory.VARIABLE, directory.resolve("state").toString())
                .under(fabric.on(VPS))
                .in(directory);
    }

    /** Does what {@code ssh -L} does for an operator. Returns the port on this side. */
    private int forwardAdminPort() throws Exception {
        Path socat = Rig.find("socat", "socat");
        Path socket = directory.resolve("forward");
        List<String> inside = new ArrayList<>(fabric.on(VPS));
        inside.addAll(List.of(
                socat.toString(), "-d", "-d", "UNIX-LISTEN:" + socket + ",fork,backlog=64", "TCP:127.0.0.1:9494"));
        rig.program(Path.of("/usr/bin/env"), inside.toArray(String[]::new)).awaitLog("listening on");
        String listening = rig.program(
                        socat, "-d", "-d", "TCP4-LISTEN:0,bind=127.0.0.1,fork,backlog=64", "UNIX:" + socket)
                .awaitLog("listening on");
        return Integer.parseInt(
                listening.substring(listening.lastIndexOf(':') + 1).strip());
    }

    /** Empty if there is no answer, or the certificate is not from the authority. */
    private String visit(Path root, String... options) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("sh", "-c", "curl \"$@\"; true", "curl", "-s", "-m", "30", "--noproxy", "*"));
        command.addAll(List.of(
                "--cacert",
                root.toString(),
                "--connect-to",
                "::" + fabric.address(1) + ":443",
                "https://blog.example.com/"));
        command.addAll(List.of(options));
        return fabric.output(CLIENT, command.toArray(String[]::new));
    }
}
