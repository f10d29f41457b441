package io.scrimplb.proxy.behaviour;

import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the HTTP tests again with clients that use TLS. */
final class BehaviourByTlsTest {
    @Nested
    @ByTls
    @Tag(Part.SCENARIOS)
    final class KeepAlive extends KeepAliveTest {}

    @Nested
    @ByTls
    @Tag(Part.TIMING)
    final class Retry extends RetryTest {}

    @Nested
    @ByTls
    final class InterimResponse extends InterimResponseTest {}

    @Nested
    @ByTls
    @Tag(Part.SLOW)
    final class LocalReply extends LocalReplyTest {}
}
