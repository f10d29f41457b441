package io.scrimplb.app.main.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The document {@code defaults/acme}, with Pebble and a load balancer in this JVM. */
@Tag(Part.PROGRAMS)
final class HttpsFromTheApiIT {
    private static final String ACME = " /api/v1/config/defaults/acme";
    private static final String ACCOUNT = "{'agree-to-terms': true}";

    @TempDir
    Path directory;

    @Test
    void aRunningLoadBalancerMovesToHttpsKeepsThatAfterARestartAndMovesBack() throws Exception {
        try (var lb = new InProcessBalancer(directory.resolve("lb"));
                var server = new LocalHttp(exchange -> LocalHttp.text(exchange, 200, "blog"));
                Pebble pebble = Pebble.startOrSkip(
                        directory,
                        List.of(),
                        "127.0.0.1",
                        new Pebble.Validation(lb.http, lb.https),
                        Duration.ofDays(90),
                        "127.0.0.1")) {
            lb.trusting((X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(pebble.root().getBytes(StandardCharsets.US_ASCII))));
            String file =
                    "acme: {directory: '%s', ca: %s, check: false}".formatted(pebble.directoryUrl(), pebble.roots());
            lb.start(file);
            lb.admin(
                            "POST /api/v1/local-applications",
                            "{'application': 'blog=" + URI.create(server.url()).getPort() + ",blog.test'}")
                    .json();
            assertThat(lb.plain("blog.test", "GET /").body()).isEqualTo("blog");

            assertThat(lb.admin("PUT" + ACME, "{'email': 'me@example.com'}").body())
                    .contains("agree-to-terms");
            lb.admin("PUT" + ACME, ACCOUNT).json();
            await().ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> lb.secure("blog.test", "GET /", "").body().equals("blog"));
            assertThat(lb.plain("blog.test", "GET /").headers("Location"))
                    .containsExactly("https://blog.test:" + lb.https + "/");

            lb.close();
            lb.start(file);
            await().ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> lb.secure("blog.test", "GET /", "").body().equals("blog"));

            lb.admin("POST" + ACME + "/revert", "").json();
            await().ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> lb.plain("blog.test", "GET /").body().equals("blog"));
        }
    }
}
