package io.scrimplb.proxy.behaviour;

import io.scrimplb.testing.Slow;
import org.junit.jupiter.api.Nested;

/** Runs the HTTP tests again with clients that use TLS. */
final class BehaviourByTlsTest {
    @Nested
    @ByTls
    @Slow
    final class KeepAlive extends KeepAliveTest {}

    @Nested
    @ByTls
    @Slow
    final class Retry extends RetryTest {}

    @Nested
    @ByTls
    final class InterimResponse extends InterimResponseTest {}

    @Nested
    @ByTls
    final class LocalReply extends LocalReplyTest {}
}
