package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class ListenDefaultsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @Test
    void aPortOnWhichAnotherServerListensIsInUse() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            assertThat(ListenDefaults.obstacle(LOOPBACK, other.getLocalPort())).isInstanceOf(BindException.class);
        }
    }

    @Test
    void aFreePortStaysFreeWhileAnotherThreadStartsPrograms() throws Exception {
        var programs = new FutureTask<>(() -> {
            for (int i = 0; i < 50; i++) {
                new ProcessBuilder("true").start().waitFor();
            }
            return true;
        });
        try (RefusingAddress free = RefusingAddress.open()) {
            new Thread(programs).start();
            do {
                assertThat(ListenDefaults.obstacle(LOOPBACK, free.port())).isNull();
            } while (!programs.isDone());
        }
        programs.get();
    }
}
