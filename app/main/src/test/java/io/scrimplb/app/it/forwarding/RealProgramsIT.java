package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.gaul.s3proxy.AccessGrant;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Clients and servers that people use, with the product between them. All are Debian packages; see {@code .ci/install}. */
@Tag(Part.PROGRAMS)
class RealProgramsIT {
    private static final int MEGABYTE = 1 << 20;
    private static final String S3_ACCESS = "AKIDEXAMPLE";
    private static final String S3_SECRET = "wJalrXUtnFEMI/K7MDENG";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();
    private boolean http2 = true;

    /** The conformance tests of WebDAV: 104 tests, all passed by the same server without the product. */
    @Test
    void litmusPassesWithWebDav() throws Exception {
        int server = new RealServers(rig, directory).apache();
        Site site = new Site(rig, directory);
        site.balancer();
        site.embeddedBackend("files", server, "localhost", port);
        Waiting.until(
                "apache answers",
                () -> HttpClientConnection.get(port, "localhost", "/dav/")
                        .headers()
                        .getOrDefault("server", "")
                        .startsWith("Apache"));

        Scrimp litmus = run("litmus", "litmus", "http://localhost:" + port + "/dav/");
        assertThat(litmus.stdout().stream().filter(line -> line.startsWith("<- summary")))
                .as(litmus.report())
                .hasSize(5)
                .allMatch(line -> line.endsWith(" 0 failed. 100.0%"));
    }

    /** The body of the push has no length, since git makes it while it sends. */
    @Test
    void gitPushesAndClones32Megabytes() throws Exception {
        RealServers servers = new RealServers(rig, directory);
        int server = servers.apache();
        String bare = servers.documents().resolve("site.git").toString();
        git("init", "--quiet", "--bare", "--shared=0666", bare);
        git("-C", bare, "config", "http.receivepack", "true");
        byTls("git", server, "/git/site.git/HEAD");

        byte[] content = random(32 * MEGABYTE);
        git("init", "--quiet", "work");
        Files.write(directory.resolve("work/content"), content);
        git("-C", "work", "add", "content");
        git("-C", "work", "commit", "--quiet", "--message", "Add content");
        String url = "https://localhost:" + port + "/git/site.git";
        git("-C", "work", "push", "--quiet", url, "HEAD:refs/heads/main");
        if (run("git", "git", "--version").stdout().equals(List.of("git version 2.39.5"))) {
            assertThat(Files.readString(directory.resolve("git-trace")))
                    .contains("POST /git/site.git/git-receive-pack HTTP/1.1");
        }
        git("clone", "--quiet", "--branch", "main", url, "clone");

        assertThat(Files.readAllBytes(directory.resolve("clone/content"))).isEqualTo(content);
    }

    @Test
    void curlGetsHttp1IfHttp2IsOff() throws Exception {
        http2 = false;
        byTls("registry", new RealServers(rig, directory).dockerRegistry(), "/v2/");

        Scrimp curl =
                run("curl", "curl", "--http2", "--include", "--cacert", "ca.crt", "https://localhost:" + port + "/v2/");

        assertThat(curl.stdout().get(0)).startsWith("HTTP/1.1 200");
    }

    /** The registry sends clients to URLs that it makes from the forwarded host and protocol. */
    @Test
    void skopeoPushesAndPullsAnImage() throws Exception {
        byTls("registry", new RealServers(rig, directory).dockerRegistry(), "/v2/");
        Path image = Files.createDirectory(directory.resolve("image"));
        DockerImage.write(image, random(20 * MEGABYTE), random(MEGABYTE));

        String remote = "docker://localhost:" + port + "/team/image:1";
        String trust = directory.toString();
        skopeo("--dest-cert-dir=" + trust, "dir:" + image, remote);
        skopeo("--src-cert-dir=" + trust, remote, "dir:" + directory.resolve("pulled"));

        try (var files = Files.list(image)) {
            assertThat(files)
                    .hasSize(5)
                    .allSatisfy(file -> assertThat(directory.resolve("pulled").resolve(file.getFileName()))
                            .hasSameBinaryContentAs(file));
        }
    }

    /** The server checks signatures, which cover the host, the path, the query and some header fields as they were sent. */
    @Test
    void s3cmdStoresAnObjectInPartsAndFetchesIt() throws Exception {
        S3Proxy store = s3();
        rig.closing((AutoCloseable) store::stop);
        Site site = new Site(rig, directory);
        site.balancer();
        site.embeddedBackend("store", store.getPort(), "localhost", port);
        Waiting.until(
                "the store answers",
                () -> HttpClientConnection.get(port, "localhost", "/").status() == 403);

        byte[] content = random(7 * MEGABYTE);
        Files.write(directory.resolve("content"), content);
        String object = "s3://bucket/a b+c/ä&d=e.bin";
        s3cmd("mb", "s3://bucket");
        s3cmd("--multipart-chunk-size-mb=5", "put", "content", object);
        s3cmd("get", object, "fetched");

        assertThat(Files.readAllBytes(directory.resolve("fetched"))).isEqualTo(content);
    }

    private static S3Proxy s3() throws Exception {
        BlobStore objects = new TransientNio2BlobStore();
        S3Proxy store = S3Proxy.builder()
                .blobStore(objects)
                .endpoint(URI.create("http://127.0.0.1:0"))
                .awsAuthentication(AuthenticationType.AWS_V4, S3_ACCESS, S3_SECRET)
                .build();
        store.setBlobStoreLocator((identity, bucket, key) -> new AccessGrant(S3_SECRET, objects));
        store.start();
        return store;
    }

    private void s3cmd(String... arguments) throws Exception {
        String host = "localhost:" + port;
        List<String> all = new ArrayList<>(List.of(
                "--config=/dev/null",
                "--no-ssl",
                "--quiet",
                "--access_key=" + S3_ACCESS,
                "--secret_key=" + S3_SECRET,
                "--host=" + host,
                "--host-bucket=" + host));
        all.addAll(List.of(arguments));
        run("s3cmd", "s3cmd", all.toArray(String[]::new));
    }

    /** A load balancer with a certificate, and a backend with the application; waits until the path is served. */
    private void byTls(String name, int server, String path) throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.root("public");
        Files.writeString(directory.resolve("ca.crt"), TestCertificateAuthority.pem(authority.certificate()));
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        authority.issue("localhost").write(chain, key);
        Site site = new Site(rig, directory);
        site.balancer(config -> config.putObject("load-balancer-config")
                .put("https-redirect-port", "off")
                .put("http2", http2)
                .put("tls-chain-location", chain.toString())
                .put("tls-key-location", key.toString()));
        site.embeddedBackend(name, server, "localhost", port);
        Waiting.until(name + " answers", () -> {
            try (HttpClientConnection exchange = HttpClientConnection.tls(port, "localhost", Trust.in(authority))) {
                return exchange.get("localhost", path).status() == 200;
            }
        });
    }

    private void git(String... arguments) throws Exception {
        run("git", "git", arguments);
    }

    private void skopeo(String option, String from, String to) throws Exception {
        run("skopeo", "skopeo", "--insecure-policy", "copy", "--quiet", option, from, to);
    }

    /** Runs a client to its end, without the settings of the user, and expects success. */
    private Scrimp run(String program, String debianPackage, String... arguments)
            throws IOException, InterruptedException {
        Map<String, String> environment = Map.ofEntries(
                Map.entry("HOME", directory.toString()),
                Map.entry("no_proxy", "localhost"),
                Map.entry("GIT_CONFIG_NOSYSTEM", "1"),
                Map.entry("GIT_TRACE_CURL", directory.resolve("git-trace").toString()),
                Map.entry("GIT_TRACE_CURL_NO_DATA", "1"),
                // Random bytes do not get smaller, and trying takes seconds.
                Map.entry("GIT_CONFIG_COUNT", "1"),
                Map.entry("GIT_CONFIG_KEY_0", "core.compression"),
                Map.entry("GIT_CONFIG_VALUE_0", "0"),
                Map.entry("GIT_SSL_CAINFO", directory.resolve("ca.crt").toString()),
                Map.entry("GIT_AUTHOR_NAME", "test"),
                Map.entry("GIT_AUTHOR_EMAIL", "test@localhost"),
                Map.entry("GIT_COMMITTER_NAME", "test"),
                Map.entry("GIT_COMMITTER_EMAIL", "test@localhost"));
        Scrimp client = rig.installed(program, debianPackage, directory, environment, arguments);
        assertThat(client.awaitExit()).as(client.report()).isZero();
        return client;
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }
}
