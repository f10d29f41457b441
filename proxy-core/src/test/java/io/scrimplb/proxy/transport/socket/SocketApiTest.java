package io.scrimplb.proxy.transport.socket;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The messages for socket APIs that cannot be used. */
class SocketApiTest {
    @Test
    void theReasonIsTheMessageOfTheRootCause() {
        Throwable failure = new IllegalStateException("outer", new RuntimeException("Too many open files"));

        assertThat(SocketApi.reason(failure)).isEqualTo("Too many open files");
    }

    @Test
    void theReasonIsOneLineEvenWhenTheFailureIsNot() {
        assertThat(SocketApi.reason(new UnsatisfiedLinkError("no library\n\tat somewhere")))
                .isEqualTo("no library");
        assertThat(SocketApi.reason(new NullPointerException())).isEqualTo("NullPointerException");
    }

    @Test
    void theJdksOwnIsEverywhere() {
        assertThat(SocketApi.NIO.missing()).isNull();
    }
}
