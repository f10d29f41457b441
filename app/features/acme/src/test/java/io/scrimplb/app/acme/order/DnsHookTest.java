package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DnsHookTest {
    @TempDir
    Path directory;

    @Test
    void theProgramGetsActionNameAndValue() throws Exception {
        Path said = directory.resolve("said");
        DnsHook hook = new DnsHook(script("echo \"$@\" >>" + said), PATIENCE);

        hook.prepare("_acme-challenge.example.com", "abc", zone -> true).present();
        hook.prepare("_acme-challenge.example.com", "abc", zone -> true).cleanup();

        assertThat(Files.readString(said))
                .isEqualTo("present _acme-challenge.example.com abc\ncleanup _acme-challenge.example.com abc\n");
    }

    @Test
    void aFailureQuotesTheOutputOnOneLine() throws Exception {
        DnsHook hook = new DnsHook(script("echo no such zone; echo really >&2; exit 3"), PATIENCE);

        assertThatThrownBy(() -> hook.prepare("_acme-challenge.example.com", "abc", zone -> true)
                        .present())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("exited with status 3: no such zone really");
        hook.prepare("_acme-challenge.example.com", "abc", zone -> true).cleanup();
    }

    @Test
    void aProgramThatHangsIsKilled() throws Exception {
        DnsHook hook = new DnsHook(script("sleep " + NEVER.toSeconds()), Duration.ofMillis(300));

        assertThatThrownBy(() -> hook.prepare("x", "y", zone -> true).present())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("did not finish within");
    }

    @Test
    void longOutputIsReadAndCutOff() throws Exception {
        DnsHook hook = new DnsHook(script("head -c 3000000 /dev/zero | tr '\\0' x; exit 1"), PATIENCE);

        assertThatThrownBy(() -> hook.prepare("x", "y", zone -> true).present())
                .isInstanceOf(IOException.class)
                .satisfies(fault -> assertThat(fault.getMessage().length()).isLessThan(1_000));
    }

    @Test
    void aMissingProgramIsNamed() {
        DnsHook hook = new DnsHook(directory.resolve("missing"));

        assertThatThrownBy(() -> hook.prepare("x", "y", zone -> true).present())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("missing cannot be started");
    }

    private Path script(String body) throws IOException {
        Path script = directory.resolve("hook");
        Files.writeString(script, "#!/bin/sh\n" + body + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return script;
    }
}
