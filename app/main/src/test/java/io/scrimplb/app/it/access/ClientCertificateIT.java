package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Client certificates with the real jar, made by openssl as the page about logins describes it, and shown by curl. */
@Tag(Part.PROGRAMS)
class ClientCertificateIT {
    private static final String REQUEST = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes ";
    private static final String ANNA = "--cert anna.pem --key anna.key";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    private String run(String command) throws Exception {
        Process process = new ProcessBuilder(command.split(" +", -1))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private String curl(String options, String path) throws Exception {
        return run(
                "curl -sSk --noproxy * -H X-Client-Subject:CN=root --resolve a.test:%d:127.0.0.1 %s https://a.test:%d%s"
                        .formatted(port, options, port, path));
    }

    @Test
    void aBackendNamesTheAuthorityByAFileAndTheApplicationGetsTheSubject() throws Exception {
        Prerequisite.program("openssl");
        Prerequisite.program("curl");
        run(REQUEST + "-subj /CN=a.test -addext subjectAltName=DNS:a.test -keyout server.key -out server.pem");
        run(REQUEST + "-days 3650 -subj /CN=staff -keyout ca.key -out ca.pem");
        run(REQUEST + "-days 365 -subj /CN=anna -keyout anna.key -out anna.pem -CA ca.pem -CAkey ca.key"
                + " -addext basicConstraints=CA:false -addext extendedKeyUsage=clientAuth");
        run(REQUEST + "-subj /CN=web -keyout web.key -out web.pem -CA ca.pem -CAkey ca.key"
                + " -addext basicConstraints=CA:false -addext extendedKeyUsage=serverAuth");
        TestEndpoint application = rig.closing(TestEndpoint.of((request, in, out) ->
                TestEndpoint.reply(out, "hello " + request.headers().get("x-client-subject"))));
        Site site = new Site(rig, directory);
        site.balancer(config -> config.putObject("load-balancer-config")
                .put("https-redirect-port", "off")
                .put("tls-chain-location", directory.resolve("server.pem").toString())
                .put("tls-key-location", directory.resolve("server.key").toString()));
        Path applications = Files.createDirectory(directory.resolve("apps"));
        Path authority = applications.resolve("ca.pem");
        Site.replace(
                authority,
                Files.readString(directory.resolve("ca.key")) + Files.readString(directory.resolve("ca.pem")));
        Site.replace(applications.resolve("a.scrimp.json"), """
                {"name": "a", "port": %d, "listen-port": %d, "domains": ["a.test"],
                 "filters": [{"unless": [{"paths": ["/open"]}], "auth": {"client-ca": "ca.pem"}}]}
                """.formatted(application.port(), port));
        site.embeddedBackend(site.backendFile(
                config -> config.putObject("backend-config").put("application-config-dir", applications.toString())));

        Waiting.until("it is served", () -> curl(ANNA, "/").equals("hello CN=anna"));
        for (String version : List.of("--http1.1", "--http2")) {
            assertThat(curl(version + " " + ANNA, "/")).isEqualTo("hello CN=anna");
            assertThat(curl(version, "/")).contains("requires a client certificate");
            assertThat(curl(version, "/open")).isEqualTo("hello null");
        }
        assertThat(curl("--cert web.pem --key web.key", "/")).contains("does not accept");

        Site.replace(authority, Files.readString(directory.resolve("server.pem")));
        Waiting.until("the authority has changed", () -> curl(ANNA, "/").contains("does not accept"));
    }
}
