package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.accesslog.QueuedAccessLog;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Passes request records to the access log and the {@link RequestStore}. Thread-safe. */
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
    private final RequestStore store;
    private final RequestSampler sampler;

    /** @param accessLog the access log, or empty if access logging is disabled */
    public RequestLogs(Optional<QueuedAccessLog> accessLog, RequestStore store) {
        this.accessLog = accessLog.orElse(null);
        this.store = store;
        this.sampler = store.sampler();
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
        store.start();
        context.onReload(store::wake);
        context.addProblems(store::problems);
        if (accessLog != null) {
            accessLog.start();
            context.onReload(accessLog::reopen);
            context.addProblems(accessLog::problems);
        }
    }

    /**
     * Closes nothing. When a new process takes over the ports, this process still serves its open connections and must
     * keep logging their requests.
     */
    @Override
    public void release() {
        store.release();
    }

    /** Gives each log up to 2 s to write what is queued. */
    @Override
    public void close() {
        store.close();
        if (accessLog != null) {
            accessLog.close();
        }
    }
}
