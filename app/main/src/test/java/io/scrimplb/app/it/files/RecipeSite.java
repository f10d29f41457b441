package io.scrimplb.app.it.files;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.testing.Prerequisite;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.imageio.ImageIO;
import javax.net.ssl.SSLContext;
import org.assertj.core.api.SoftAssertions;

/**
 * Serves a PHP application over HTTPS with its recipe from the documentation. Only a listen port is added to the recipe.
 *
 * <p>The servers run in a mount namespace, where Debian's packages have their real paths, links and owners, and all
 * changes to them are discarded after the test. This requires root.
 */
final class RecipeSite {

    static final String PASSWORD = "a long Password 4 this test";

    private static final Path PAGE = Path.of("docs/how-to/php.md");
    private static final int MAX_RECIPE_LINES = 10;

    /** Keeps the namespace alive until standard input is closed. */
    private static final String MOUNTS = """
            mount -t tmpfs -o mode=755 none /run
            for dir in /etc /var/lib /var/log /var/cache; do
              mkdir -p /run/upper$dir /run/work$dir
              mount -t overlay -o lowerdir=$dir,upperdir=/run/upper$dir,workdir=/run/work$dir none $dir
            done
            mkdir -p /run/php /etc/scrimplb/apps.d
            for dir in /srv /var/www /etc/scrimplb/apps.d; do
              mount -t tmpfs -o mode=755 none $dir
            done
            echo mounted
            read -r line
            """;

    private static final String PHP_POOL = """
            [www]
            user = www-data
            listen = /run/php/php-fpm.sock
            listen.group = www-data
            pm = static
            pm.max_children = 5
            php_admin_value[max_execution_time] = 0
            """;

    private final Rig rig;
    private final Path directory;
    private final String heading;
    private final String host;
    private final long namespacePid;
    private final int port = Ports.listen();
    private final SSLContext tls = SSLContext.getInstance("TLS");

    /**
     * Creates the namespace and saves the recipe in it.
     *
     * @param heading the heading of the recipe on the page
     * @param packages the Debian packages that the test needs in addition to php-fpm
     */
    RecipeSite(Rig rig, Path directory, String heading, String... packages) throws Exception {
        this.rig = rig;
        this.directory = directory;
        this.heading = heading;
        checkPrerequisites(packages);
        Scrimp namespace = rig.installed("unshare", "util-linux", directory, Map.of(), "--mount", "sh", "-ec", MOUNTS);
        namespace.awaitStdout("mounted"::equals, "that the directories are mounted");
        namespacePid = namespace.pid();
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);

        String recipe = codeBlock(heading, "yaml");
        assertThat(recipe.lines()).hasSizeLessThanOrEqualTo(MAX_RECIPE_LINES);
        host = between(recipe, "domains: ", "\n");
        addApplication(between(recipe, "name: ", "\n"), recipe);
    }

    private void checkPrerequisites(String... packages) throws Exception {
        Rig.find(PhpFpm.program(), "php-fpm");
        for (String name : packages) {
            if (rig.installed("dpkg-query", "dpkg", directory, Map.of(), "--show", name)
                            .awaitExit()
                    != 0) {
                Prerequisite.missing(name + " is missing: .ci/install full");
            }
        }
        if (rig.installed("unshare", "util-linux", directory, Map.of(), "--mount", "true")
                        .awaitExit()
                != 0) {
            Prerequisite.missing("creating a mount namespace requires root");
        }
    }

    private static String codeBlock(String heading, String language) throws IOException {
        String section = between(Files.readString(PAGE) + "\n## ", "\n## " + heading + "\n", "\n## ");
        return between(section, "```" + language + "\n", "```");
    }

    private static String between(String text, String before, String after) {
        assertThat(text).contains(before);
        int start = text.indexOf(before) + before.length();
        return text.substring(start, text.indexOf(after, start));
    }

    /** Returns the path by which the test reaches a file in the namespace. It must not contain an absolute link. */
    Path file(String path) {
        return Path.of("/proc/" + namespacePid + "/root" + path);
    }

    void write(String path, String text) throws IOException {
        Files.createDirectories(file(path).getParent());
        Files.writeString(file(path), text);
    }

    void addApplication(String name, String yaml) throws IOException {
        write("/etc/scrimplb/apps.d/" + name + ".yaml", yaml + "listen-port: " + port + "\n");
    }

    /** Starts a shell script in the namespace. */
    Scrimp start(String script) throws IOException {
        return rig.installed(
                "nsenter",
                "util-linux",
                directory,
                Map.of(),
                "--mount",
                "--target=" + namespacePid,
                "sh",
                "-ec",
                script);
    }

    /** Runs a shell script in the namespace, and checks that it succeeds. */
    void run(String script) throws Exception {
        assertThat(start(script).awaitExit()).as(script).isZero();
    }

    void runDocumentedCommands() throws Exception {
        run(codeBlock(heading, "sh").replace("sudo ", ""));
    }

    void startPhp() throws IOException {
        write("/run/fpm.conf", "[global]\nerror_log = /run/fpm.log\n" + PHP_POOL);
        start(PhpFpm.program() + " --nodaemonize --force-stderr --fpm-config /run/fpm.conf");
        Waiting.until("php-fpm listens", () -> Files.exists(file("/run/php/php-fpm.sock")));
    }

    /** Starts the load balancer with the configuration from the page, and waits until it routes the recipe's domain. */
    Scrimp startBalancer() throws Exception {
        run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=example.com"
                + " -addext 'subjectAltName=DNS:*.example.com' -keyout /run/key.pem -out /run/chain.pem");
        Site cluster = new Site(rig, directory);
        int adminPort = Ports.any();
        ObjectNode config = cluster.member(adminPort);
        config.setAll((ObjectNode) new ObjectMapper().readTree(codeBlock("Before you start", "json")));
        config.putObject("load-balancer-config")
                .put("tls-chain-location", "/run/chain.pem")
                .put("tls-key-location", "/run/key.pem")
                .put("https-redirect-port", "off");
        Scrimp balancer = rig.scrimp(
                        "lb", "-c", cluster.write("lb.json", config).toString())
                .under(List.of("nsenter", "--mount", "--target=" + namespacePid))
                .start();
        new Admin(adminPort).awaitStarted(balancer);
        Waiting.until(host + " is routed", () -> !List.of(404, 503).contains(get("/").status()));
        return balancer;
    }

    /** Starts a browser that can reach only this site. */
    Browser startBrowser() {
        return rig.closing(Browser.start(
                PATIENCE,
                "--ignore-certificate-errors",
                "--no-proxy-server",
                "--host-resolver-rules=MAP " + host + ":443 127.0.0.1:" + port + ", MAP * ~NOTFOUND"));
    }

    String url(String path) {
        return "https://" + host + path;
    }

    RawHttp connect() throws IOException {
        return new RawHttp(tls.getSocketFactory().createSocket(), port);
    }

    Reply get(String path) throws IOException {
        return ask(host, "GET " + path);
    }

    Reply ask(String domain, String request) throws IOException {
        try (RawHttp client = connect()) {
            return client.ask(request, "Host: " + domain);
        }
    }

    /** Checks that each path is refused. Tests write the word SECRET into their private files. */
    void assertPrivate(String... paths) throws IOException {
        SoftAssertions softly = new SoftAssertions();
        for (String path : paths) {
            Reply reply = get(path);
            softly.assertThat(reply.status()).as(path).isIn(400, 403, 404);
            softly.assertThat(reply.body()).as(path).doesNotContain("SECRET", "<?php");
        }
        softly.assertAll();
    }

    /** Writes {@code noise.png} for an upload. Its 360 KB fill several FastCGI records, and are the same each time. */
    Path picture() throws IOException {
        BufferedImage picture = new BufferedImage(400, 300, BufferedImage.TYPE_INT_RGB);
        picture.setRGB(0, 0, 400, 300, new Random(1).ints(400 * 300).toArray(), 0, 400);
        Path file = directory.resolve("noise.png");
        ImageIO.write(picture, "png", file.toFile());
        return file;
    }

    /** Downloads a URL in the browser's session, and compares it with {@link #picture}. */
    void assertIsUploadedPicture(Browser browser, String url) throws IOException {
        String encoded = (String) browser.run("""
                return fetch('%s').then(response => response.arrayBuffer())
                  .then(bytes => btoa(Array.from(new Uint8Array(bytes), byte => String.fromCharCode(byte)).join('')))
                """.formatted(url));
        assertThat(picture()).as(url).hasBinaryContent(Base64.getDecoder().decode(encoded));
    }

    /** Waits until the page shows a picture whose URL contains {@code part}, and returns that URL. */
    static String awaitPicture(Browser browser, String part) {
        String script = "return [...document.images].find(image => image.src.includes('%s') && image.naturalWidth)?.src"
                .formatted(part);
        Waiting.until("the page shows " + part, () -> browser.run(script) != null);
        return (String) browser.run(script);
    }

    /** Checks that every resource has loaded and no script has failed. */
    static void assertNoErrors(Browser browser) {
        assertThat(browser.errors())
                // Browsers ask for this icon although no page names it.
                .filteredOn(error -> !error.contains(".example.com/favicon.ico "))
                // The editor of WordPress shows a picture from the Internet.
                .filteredOn(error -> !error.startsWith("https://s.w.org/"))
                .isEmpty();
    }
}
