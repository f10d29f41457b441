package io.scrimplb.app.platform.config.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PemTypesTest {
    @TempDir
    Path directory;

    private final String authority =
            TestCertificateAuthority.pem(TestCertificateAuthority.root("root").certificate());

    @Test
    void refusesAFileThatIsTooLarge() throws Exception {
        Path file = Files.writeString(directory.resolve("ca.pem"), authority + "x".repeat(256 * 1024) + authority);

        assertThatThrownBy(() -> PemTypes.AUTHORITIES.parse(file.toString()))
                .isInstanceOf(BadValueException.class)
                .hasMessageContaining("is larger than 256 KiB");
    }

    @Test
    void leavesOutTextBetweenCertificates() throws Exception {
        Path file = Files.writeString(directory.resolve("ca.pem"), "Root of all\n" + authority);

        assertThat(PemTypes.AUTHORITIES.parse(file.toString()).pem())
                .isEqualTo(authority)
                .startsWith("-----BEGIN");
    }
}
