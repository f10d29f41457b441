package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.membership.trust.ClusterSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Warnings about valid configurations. */
class ConfigWarningsTest {
    private static final String SECRET = ClusterSecret.generate().reveal();

    @TempDir
    Path directory;

    @BeforeEach
    void openToAll() throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0/0", "::/0", "128.0.0.0/1"})
    void warnsAboutTrustedProxiesWithPublicAddresses(String network) throws Exception {
        assertThat(warnings(Loading.nothing().with("SCRIMP_TRUSTED_PROXIES", network)))
                .singleElement()
                .asString()
                .startsWith("trusted-proxies: ")
                .contains("public addresses");
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.0/8", "fc00::/7", "192.0.2.7", "private", "cloudflare,192.0.2.7"})
    void acceptsTrustedProxiesOfAPrivateNetwork(String network) throws Exception {
        assertThat(warnings(Loading.nothing().with("SCRIMP_TRUSTED_PROXIES", network)))
                .isEmpty();
    }

    @Test
    void warnsAboutAShortAdminTokenWithoutShowingIt() throws Exception {
        assertThat(warnings(Loading.nothing().with("SCRIMP_ADMIN_TOKEN", "hunter2-hunter2")))
                .singleElement()
                .asString()
                .startsWith("admin-token has fewer than 16 characters")
                .doesNotContain("hunter2");
        assertThat(warnings(Loading.nothing().with("SCRIMP_ADMIN_TOKEN", "hunter2-hunter22")))
                .isEmpty();
    }

    @Test
    void warnsAboutASecretInAFileThatAllUsersCanRead() throws Exception {
        Path file = write("scrimp.json", "{\"cluster-secret\": \"" + SECRET + "\"}", "rw-r--r--");

        assertThat(warnings(Loading.of(file)))
                .containsExactly(file
                        + ": every user of this machine can read this file, and it contains cluster-secret; run chmod"
                        + " o-r on the file");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertThat(warnings(Loading.of(file))).isEmpty();
    }

    @Test
    void acceptsAReadableFileWithoutTheSecretItself() throws Exception {
        Path file = write("scrimp.json", "{\"cluster-secret\": \"${KEY}\"}", "rw-r--r--");

        assertThat(warnings(Loading.of(file).with("KEY", SECRET))).isEmpty();
    }

    @Test
    void warnsAboutASecretFileThatAllUsersCanRead() throws Exception {
        Path file = write("secret", SECRET, "r--r--r--");

        assertThat(warnings(Loading.nothing().with("SCRIMP_CLUSTER_SECRET_FILE", file.toString())))
                .singleElement()
                .asString()
                .startsWith(file + ": every user of this machine can read this file");
    }

    @Test
    void acceptsReadableFilesInAClosedDirectory() throws Exception {
        Path file = write("secret", SECRET, "r--r--r--");
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-x---"));

        assertThat(warnings(Loading.nothing().with("SCRIMP_CLUSTER_SECRET_FILE", file.toString())))
                .isEmpty();
    }

    @Test
    void warnsAboutAReadablePrivateKeyAndWritableFiles() throws Exception {
        Path key = write("key.pem", "", "rw-r--r--");
        Path chain = write("chain.pem", "", "rw-rw-rw-");
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        Files.setPosixFilePermissions(apps, PosixFilePermissions.fromString("rwxrwxrwx"));
        Path file = write(
                "scrimp.json",
                "{\"load-balancer-config\": {\"certificates\": [{\"chain\": \"" + chain + "\", \"key\": \"" + key
                        + "\"}]}, \"backend-config\": {\"application-config-dir\": \"" + apps + "\"}}",
                "rw-rw-rw-");

        assertThat(warnings(Loading.of(file)))
                .containsExactly(
                        file
                                + ": every user of this machine can change this file, which is the configuration file; run"
                                + " chmod o-w on the file",
                        chain + ": every user of this machine can change this file, which is"
                                + " certificates[0].chain; run chmod o-w on the file",
                        key
                                + ": every user of this machine can read this file, and it contains a private key; run chmod"
                                + " o-r on the file",
                        apps + ": every user of this machine can change this file, which is"
                                + " application-config-dir; run chmod o-w on the file");
    }

    private static List<String> warnings(Loading loading) throws ConfigException {
        return loading.load().warnings();
    }

    private Path write(String name, String text, String permissions) throws IOException {
        Path file = Files.writeString(directory.resolve(name), text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }
}
