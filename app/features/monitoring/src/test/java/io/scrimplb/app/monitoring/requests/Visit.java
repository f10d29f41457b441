package io.scrimplb.app.monitoring.requests;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A request for a test, which is successful and quick until it is changed. */
public final class Visit {
    public @Nullable String application = "blog";
    public String host = "blog.test";
    public String path = "/";
    public int status = 200;
    public String client = "203.0.113.9";
    public long millis = 10;
    public boolean slow;
    public boolean chosen = true;
    public @Nullable ErrorCause error;
    public @Nullable String userAgent = "curl";
    public @Nullable String referrer;
    public @Nullable String user;
    public @Nullable CacheOutcome cache;
    public String id = "id";

    /** Lets the request end at the given time, as an event loop does. */
    public void endAt(long epochMillis, AccessLog logs) {
        AccessLog log = logs.receiver(application, RequestSeverity.of(status, error, slow), chosen);
        if (log != null) {
            long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
            log.write(new AccessRecord(
                    epochMillis - millis,
                    application,
                    "443",
                    443,
                    host,
                    "GET",
                    path,
                    "HTTP/1.1",
                    status,
                    1,
                    1,
                    IpLiteral.parse(client).orElseThrow(),
                    new InetSocketAddress("10.0.0.1", 3000),
                    0,
                    nanos,
                    nanos,
                    0,
                    error,
                    id,
                    userAgent,
                    referrer,
                    "TLSv1.3",
                    user,
                    cache));
        }
    }
}
