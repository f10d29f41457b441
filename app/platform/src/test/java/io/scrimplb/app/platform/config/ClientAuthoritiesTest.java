package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where {@code auth.client-ca} is read, and what others learn of it. */
final class ClientAuthoritiesTest {
    private static final TestCertificateAuthority STAFF = TestCertificateAuthority.root("staff");
    private static final String CERTIFICATE = TestCertificateAuthority.pem(STAFF.certificate());
    private static final String KEY = STAFF.issue("a").keyPem();

    @TempDir
    Path directory;

    private static String application(Object authority) {
        return "{\"name\": \"a\", \"port\": 80,\n\"filters\": [{\"auth\": {\"client-ca\": \""
                + authority.toString().replace("\n", "\\n") + "\"}}]}";
    }

    private Loading backend(Object authority) {
        return Loading.text(
                directory, "b.json", "{\"backend-config\": {\"applications\": [" + application(authority) + "]}}");
    }

    @Test
    void aBackendAnnouncesTheCertificatesOfAFileAndNotItsKey() throws Exception {
        Path file = Files.writeString(directory.resolve("ca.pem"), KEY + CERTIFICATE);

        Application application =
                backend(file).load().config().backend().applications().get(0);

        assertThat(TestSettings.text(application.options().settings())).doesNotContain("KEY", "ca.pem");
        assertThat(Loading.settings(application).filters())
                .containsExactly(new ClientCertificateSpec(List.of(STAFF.certificate())));
    }

    @Test
    void aWrongAuthorityGivesLineAndCureButNoContent() throws Exception {
        Path key = Files.writeString(directory.resolve("ca.key"), KEY);

        assertThat(backend("/no/ca.pem").problems())
                .singleElement()
                .asString()
                .contains("b.json:2:", "auth.client-ca", "no such file");
        assertThat(backend(key).problems()).singleElement().asString().contains("has no certificate");
        assertThat(backend(KEY + CERTIFICATE).problems())
                .singleElement()
                .asString()
                .contains("keep only the certificates")
                .doesNotContain("BEGIN");
    }

    @Test
    void anAnnouncementCannotNameAFileOfTheLoadBalancer() throws Exception {
        Path file = Files.writeString(directory.resolve("ca.pem"), CERTIFICATE);

        assertThatThrownBy(() -> AnnouncementRequest.read("a", application(file)))
                .hasMessageContaining("inline PEM certificates");
        assertThat(TestSettings.refusals("{\"filters\": [{\"auth\": {\"client-ca\": \"" + file + "\"}}]}"))
                .isNotEmpty();
    }
}
