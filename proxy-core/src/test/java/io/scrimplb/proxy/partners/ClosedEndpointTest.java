package io.scrimplb.proxy.partners;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.junit.jupiter.api.Test;

/** A proxy keeps connecting to an endpoint that its test has closed. Those requests must not reach another test. */
class ClosedEndpointTest {
    @Test
    void anEndpointKeepsItsPort() throws IOException {
        AcceptingSocket endpoint = AcceptingSocket.start("closed", (socket, number) -> {});

        endpoint.close();

        assertRefusesAndIsTaken(endpoint.address());
    }

    @Test
    void aSilentAddressKeepsItsPort() throws IOException {
        SilentAddress silent = SilentAddress.open();

        silent.close();

        assertRefusesAndIsTaken(silent.address());
    }

    private static void assertRefusesAndIsTaken(InetSocketAddress address) throws IOException {
        try (Socket client = new Socket();
                Socket other = new Socket()) {
            assertThatThrownBy(() -> client.connect(address)).isInstanceOf(ConnectException.class);
            assertThatThrownBy(() -> other.bind(address)).isInstanceOf(BindException.class);
        }
    }
}
