package io.scrimplb.app.fleet.vip;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.fleet.config.VirtualIpConfig.Address;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The hook and the kernel, as far as that needs no network of its own. */
class AddressMoversTest {
    private static final List<Address> LOOPBACK = List.of(new Address(InetAddress.getLoopbackAddress(), 8));

    @Test
    void ofTheCallsThatWaitTheHookGetsOnlyTheLast(@TempDir Path directory) throws IOException {
        Path calls = directory.resolve("calls");
        Path program = Files.writeString(directory.resolve("hook"), "#!/bin/sh\necho $1 >> " + calls + "\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        List<Runnable> waiting = new ArrayList<>();
        List<Optional<IOException>> results = new ArrayList<>();
        FloatingIpHook hook = new FloatingIpHook(program, NEVER, LOOPBACK, waiting::add, results::add);

        hook.call(false);
        assertThat(hook.isTaking()).isFalse();
        hook.call(true);
        assertThat(hook.isTaking()).isTrue();
        waiting.forEach(Runnable::run);

        assertThat(Files.readAllLines(calls)).containsExactly("take");
        assertThat(results).containsExactly(Optional.empty());
        assertThat(hook.isTaking()).isFalse();
    }

    @Test
    @Tag(Part.PROGRAMS)
    void theHostsOwnAddressIsRefusedBecauseItWouldExpire() {
        String message = String.valueOf(catchIOException(new KernelAddresses(LOOPBACK, "lo")::check));

        assumeTrue(
                !message.contains("install the package iproute2") || "true".equals(System.getenv("CI")),
                "ip is not installed");
        assertThat(message)
                .contains("this host already has " + LOOPBACK.get(0).ip().getHostAddress());
    }
}
