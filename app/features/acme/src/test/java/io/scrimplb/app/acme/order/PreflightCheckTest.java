package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class PreflightCheckTest {
    private static final String HOST = "shop.example.com";

    private static final SharedChallenge.Http CHALLENGE =
            new SharedChallenge.Http("localhost", "token", "token.thumbprint");

    @Test
    void anAnswerIsOursAnothersOrARedirect() throws Exception {
        assertThat(look("HTTP/1.1 200 OK\r\nContent-Length: 17\r\n\r\ntoken.thumbprint\n", PATIENCE))
                .isEqualTo(new PreflightCheck.Result(PreflightCheck.Outcome.OURS, ""));
        assertThat(look("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nPark", PATIENCE))
                .isEqualTo(new PreflightCheck.Result(PreflightCheck.Outcome.OTHER, "status 200"));
        assertThat(look("HTTP/1.1 302 Found\r\nLocation: /x\r\nContent-Length: 0\r\n\r\n", PATIENCE))
                .isEqualTo(new PreflightCheck.Result(PreflightCheck.Outcome.UNKNOWN, "status 302"));
    }

    @Test
    void waitingForABodyIsLimited() throws Exception {
        PreflightCheck.Result result = look("HTTP/1.1 200 OK\r\nContent-Length: 17\r\n\r\n", Duration.ofMillis(300));

        // On a busy machine even the connection may take longer.
        assertThat(result.outcome()).isEqualTo(PreflightCheck.Outcome.NOBODY);
        assertThat(result.detail()).endsWith("in time");
    }

    @Test
    void bodiesOfErrorsAndTheRestOfLongBodiesAreSkipped() throws Exception {
        assertThat(look("HTTP/1.1 404 Not Found\r\nContent-Length: 17\r\n\r\n", PATIENCE))
                .isEqualTo(new PreflightCheck.Result(PreflightCheck.Outcome.OTHER, "status 404"));
        assertThat(look("HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n" + "x".repeat(2_001), PATIENCE))
                .isEqualTo(new PreflightCheck.Result(PreflightCheck.Outcome.OTHER, "status 200"));
    }

    /** The result for a server that sends this answer and leaves the connection open. */
    private static PreflightCheck.Result look(String answer, Duration timeout) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 4, InetAddress.getLoopbackAddress())) {
            Thread answering = new Thread(() -> {
                try {
                    Socket client = server.accept();
                    BufferedReader request = new BufferedReader(
                            new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
                    while (!request.readLine().isEmpty()) {
                        // Read to the end of the head.
                        continue;
                    }
                    OutputStream out = client.getOutputStream();
                    out.write(answer.getBytes(StandardCharsets.US_ASCII));
                    out.flush();
                    // Wait until the client closes the connection.
                    while (client.getInputStream().read() >= 0) {
                        continue;
                    }
                    client.close();
                } catch (IOException e) {
                    // The client closed the connection.
                    return;
                }
            });
            answering.setDaemon(true);
            answering.start();
            return new PreflightCheck(timeout).fetch(CHALLENGE, server.getLocalPort());
        }
    }

    @Test
    void aHostWithoutAnAddressIsRefused() {
        assertThat(PreflightCheck.objection(HOST, List.of(), ips("203.0.113.1")).orElseThrow())
                .contains("has no address");
    }

    @Test
    void oneForeignAddressIsAnObjectionIfLoadBalancersHavePublicAddresses() {
        assertThat(PreflightCheck.objection(HOST, ips("203.0.113.1", "203.0.113.2"), ips("203.0.113.1", "203.0.113.2")))
                .isEmpty();
        assertThat(PreflightCheck.objection(HOST, ips("203.0.113.1", "198.51.100.9"), ips("203.0.113.1", "10.0.0.1"))
                        .orElseThrow())
                .contains("198.51.100.9");
    }

    @Test
    void onlyAHostWhoseAddressesAreAllForeignMayBeBehindACdn() {
        Set<InetAddress> own = ips("203.0.113.1");

        assertThat(PreflightCheck.mayBeProxied(ips("198.51.100.9", "198.51.100.8"), own))
                .isTrue();
        assertThat(PreflightCheck.mayBeProxied(ips("198.51.100.9", "203.0.113.1"), own))
                .isFalse();
        assertThat(PreflightCheck.mayBeProxied(ips("198.51.100.9"), ips("10.0.0.1", "2001:db8::1")))
                .as("NAT")
                .isFalse();
        assertThat(PreflightCheck.mayBeProxied(List.of(), own)).isFalse();
    }

    @Test
    void behindNatAForeignAddressIsNoObjection() {
        assertThat(PreflightCheck.objection(HOST, ips("203.0.113.1"), ips("10.0.0.1")))
                .isEmpty();
        // In most clouds IPv4 addresses are translated, and IPv6 addresses are not.
        assertThat(PreflightCheck.objection(HOST, ips("203.0.113.1", "2001:db8::1"), ips("10.0.0.1", "2001:db8::1")))
                .isEmpty();
        assertThat(PreflightCheck.objection(HOST, ips("203.0.113.1", "2001:db8::9"), ips("10.0.0.1", "2001:db8::1")))
                .isPresent();
    }

    @Test
    void anotherServerIsAnObjectionAndNoAnswerOnlyAtAnOwnAddress() {
        Set<InetAddress> own = ips("10.0.0.1");

        assertThat(PreflightCheck.objection(
                        HOST, new PreflightCheck.Result(PreflightCheck.Outcome.OURS, ""), ips("203.0.113.1"), own))
                .isEmpty();
        assertThat(PreflightCheck.objection(
                                HOST,
                                new PreflightCheck.Result(PreflightCheck.Outcome.OTHER, "status 404"),
                                ips("203.0.113.1"),
                                own)
                        .orElseThrow())
                .contains("status 404");
        assertThat(PreflightCheck.objection(
                        HOST,
                        new PreflightCheck.Result(PreflightCheck.Outcome.NOBODY, "timeout"),
                        ips("203.0.113.1"),
                        own))
                .as("a hairpin is no reason to give up")
                .isEmpty();
        assertThat(PreflightCheck.objection(
                        HOST,
                        new PreflightCheck.Result(PreflightCheck.Outcome.NOBODY, "timeout"),
                        ips("10.0.0.1"),
                        own))
                .isPresent();
    }

    private static Set<InetAddress> ips(String... literals) {
        return Arrays.stream(literals)
                .map(literal -> {
                    try {
                        return InetAddress.getByName(literal);
                    } catch (UnknownHostException e) {
                        throw new IllegalStateException(e);
                    }
                })
                .collect(Collectors.toSet());
    }
}
