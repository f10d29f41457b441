package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.wire.WireLimits;
import java.nio.charset.StandardCharsets;
import org.jgroups.BytesMessage;
import org.junit.jupiter.api.Test;

/** A member that joined normally and then sends what it may not send. */
class HostileMemberTest extends ClusterTest {
    @Test
    void hostileMessagesAreIgnoredCountedAndLoggedOnce() throws Exception {
        Node lb = loadBalancer("lb");
        Node hostile = backend("hostile");
        // Answers that come behind the flood would be counted too.
        announceAfterAllAnswers(lb, hostile, announcement(1, "own"));
        String[] messages = {
            "not json",
            "",
            "[]",
            "{\"v\":1}",
            "{\"v\":1,\"type\":5}",
            "{\"v\":1,\"type\":\"announcement\",\"revision\":\"x\",\"text\":\"\"}",
            "{\"v\":1,\"type\":\"announcement\",\"revision\":9,\"applications\":{}}",
            "{\"v\":1,\"type\":\"announcement\",\"revision\":9,\"applications\":[" + "{},".repeat(9_999) + "{}]}",
            "{\"v\":1,\"type\":\"announcement\",\"revision\":9,\"applications\":" + "[".repeat(50_000),
            "{\"v\":1,\"type\":\"query\",\"known\":-1}",
            "{\"v\":1,\"type\":\"knowledge\",\"member\":\"" + lb.id() + "\",\"revision\":1,\"text\":\"\"}",
        };

        for (String message : messages) {
            say(hostile, lb, message.getBytes(StandardCharsets.UTF_8));
        }

        await().untilAsserted(() ->
                assertThat(lb.membership().stats().hostileMessages()).isEqualTo(messages.length));
        assertThat(lb.told().troubles)
                .singleElement()
                .asString()
                .contains("hostile")
                .doesNotContain("\n");
        othersGoOn(lb);
    }

    @Test
    void oversizedMessageIsRefused() throws Exception {
        Node lb = loadBalancer("lb");
        Node hostile = backend("hostile");
        awaitMembers(2, lb, hostile);

        say(hostile, lb, new byte[WireLimits.MESSAGE_BYTES + 1]);

        await().untilAsserted(() -> assertThat(lb.told().troubles)
                .singleElement()
                .asString()
                .contains("more than " + WireLimits.MESSAGE_BYTES));
        othersGoOn(lb);
    }

    @Test
    void newerVersionsAndTypesAreIgnoredSilently() throws Exception {
        Node lb = loadBalancer("lb");
        Node future = backend("future");
        awaitMembers(2, lb, future);

        say(future, lb, "{\"v\":2,\"type\":\"announcement\",\"shape\":[]}".getBytes(StandardCharsets.UTF_8));
        say(future, lb, "{\"v\":1,\"type\":\"song\"}".getBytes(StandardCharsets.UTF_8));

        await().until(() -> lb.membership().stats().ignoredMessages() == 2);
        assertThat(lb.told().troubles).isEmpty();
    }

    private void othersGoOn(Node lb) throws Exception {
        Node honest = backend("honest");
        honest.membership().announce(announcement(1, "blog"));
        awaitAnnounced(lb, honest, announcement(1, "blog"));
    }

    private static void say(Node from, Node to, byte[] bytes) throws Exception {
        from.membership()
                .channel()
                .send(new BytesMessage(to.membership().channel().getAddress(), bytes));
    }
}
