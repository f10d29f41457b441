package io.scrimplb.app.routing.api;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExplainResourceTest {
    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.999", "1:2", "client.example.com", ""})
    void aClientMustBeAnAddress(String client) {
        Reply reply = ask(
                new ExplainResource(
                        request -> {
                            throw new AssertionError("not asked");
                        },
                        () -> {
                            throw new AssertionError("not asked");
                        },
                        () -> RegistryStatus.EMPTY,
                        text -> text),
                client);

        assertThat(reply.status()).isEqualTo(400);
        assertThat(new String(reply.body(), StandardCharsets.UTF_8)).startsWith("client ");
    }

    @Test
    void explanationsTakeOneCoreAtMost() throws Exception {
        CountDownLatch first = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        ExplainResource resource = new ExplainResource(
                request -> {
                    first.countDown();
                    try {
                        end.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    throw new IllegalStateException("part of a test");
                },
                () -> {
                    throw new AssertionError("not asked");
                },
                () -> RegistryStatus.EMPTY,
                text -> text);
        CompletableFuture<Void> pending = CompletableFuture.runAsync(() -> ask(resource, "10.0.0.7"));
        first.await();
        Thread other = new Thread(() -> assertThatThrownBy(() -> ask(resource, "10.0.0.8")));
        other.start();
        await().until(() -> other.getState() == Thread.State.BLOCKED);
        end.countDown();
        other.join();
        assertThat(pending).failsWithin(PATIENCE);
    }

    private static Reply ask(ExplainResource resource, String client) {
        try {
            return resource.resource()
                    .handler()
                    .answer(new AdminRequest(
                            "GET",
                            "/api/v1/explain",
                            Map.of(),
                            Map.of("url", List.of("http://blog.example.com"), "client", List.of(client)),
                            Optional.empty(),
                            new byte[0],
                            InetAddress.getLoopbackAddress(),
                            new Caller("anna", Access.READ, Claims.UNLIMITED),
                            Map.of()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
