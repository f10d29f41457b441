package io.scrimplb.app.roles.balancer;

import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A placeholder that lets the proxy be created before its access log. Once the real log is set, all calls are forwarded
 * to it. Thread-safe.
 */
public final class AccessLogSlot implements AccessLog {
    private volatile AccessLog log = AccessLog.OFF;

    void set(AccessLog other) {
        log = other;
    }

    @Override
    public boolean enabled() {
        return log.enabled();
    }

    @Override
    public @Nullable AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        return log.receiver(application, severity, chosen);
    }

    @Override
    public void write(AccessRecord accessRecord) {
        log.write(accessRecord);
    }

    @Override
    public void retain(Set<String> applications) {
        log.retain(applications);
    }
}
