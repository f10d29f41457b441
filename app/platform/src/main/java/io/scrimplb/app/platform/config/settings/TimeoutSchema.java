package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import java.time.Duration;

/**
 * Defines the timeouts for connections to endpoints. They are part of the load balancer's {@code timeouts}, and
 * applications can override them.
 */
public final class TimeoutSchema {

    public static final ScalarType<Duration> TIMEOUT = ScalarTypes.duration(Duration.ofMillis(100), Duration.ofDays(1));
    private static final ScalarType<Duration> LONG_TIMEOUT =
            ScalarTypes.duration(Duration.ofMillis(100), Duration.ofDays(30));

    public static final Key<Duration> CONNECT = Key.of(
                    "connect",
                    TIMEOUT,
                    "Timeout for connecting to an endpoint. When it expires, the next endpoint is tried.")
            .defaultsTo("3s");
    public static final Key<Duration> FIRST_BYTE = Key.of(
                    "first-byte",
                    TIMEOUT,
                    "Maximum time from the end of a request to the first byte of the response. If it takes"
                            + " longer, the client gets 504.")
            .defaultsTo("10m");
    public static final Key<Duration> TUNNEL_IDLE = Key.of(
                    "tunnel-idle",
                    LONG_TIMEOUT,
                    "Idle timeout for WebSocket and TCP connections. It also limits how long an"
                            + " application can pause within a response, and how long a client can [pause a"
                            + " download](../how-to/applications.md#timeouts). For a UDP application, this"
                            + " is the idle time of a [flow](../how-to/udp.md#flows).")
            .defaultsTo("1h");

    public static final Key<Duration> OWN_FIRST_BYTE = FIRST_BYTE.inherited();
    public static final Key<Values> OWN_TIMEOUTS = Key.of(
            "timeouts",
            ObjectType.optional(CONNECT.inherited(), OWN_FIRST_BYTE, TUNNEL_IDLE.inherited()),
            "How long the load balancer waits for the application.");

    private TimeoutSchema() {}
}
