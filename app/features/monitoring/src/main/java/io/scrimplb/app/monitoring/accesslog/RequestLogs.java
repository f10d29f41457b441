package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Passes request records to the access log and the {@link RequestSampler}. Thread-safe. */
public final class RequestLogs implements AccessLog, Feature {
    private record Tee(AccessLog first, AccessLog second) implements AccessLog {
        @Override
        public boolean enabled() {
            return true;
        }

        @Override
        public void write(AccessRecord accessRecord) {
            first.write(accessRecord);
            second.write(accessRecord);
        }
    }

    private final @Nullable QueuedAccessLog accessLog;
    private final RequestSampler sampler = new RequestSampler();

    /** @param accessLog the access log, or empty if access logging is disabled */
    public RequestLogs(Optional<QueuedAccessLog> accessLog) {
        this.accessLog = accessLog.orElse(null);
    }

    public RequestSampler sampler() {
        return sampler;
    }

    @Override
    public boolean enabled() {
        return accessLog != null;
    }

    @Override
    public @Nullable AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        AccessLog kept = sampler.receiver(application, severity, chosen);
        AccessLog written = chosen ? accessLog : null;
        return kept == null ? written : written == null ? kept : new Tee(written, kept);
    }

    @Override
    public void write(AccessRecord accessRecord) {
        AccessLog written = accessLog;
        if (written != null) {
            written.write(accessRecord);
        }
    }

    @Override
    public void retain(Set<String> applications) {
        sampler.retain(applications);
    }

    @Override
    public void open(FeatureContext context) {
        if (accessLog != null) {
            accessLog.start();
            context.onReload(accessLog::reopen);
            context.addProblems(accessLog::problems);
        }
    }

    /**
     * Does nothing. When a new process takes over the ports, this process still serves its open connections and must
     * keep logging their requests.
     */
    @Override
    public void release() {}

    /** Flushes queued lines for up to 2 s and closes the log. */
    @Override
    public void close() {
        if (accessLog != null) {
            accessLog.close();
        }
    }
}
