package io.scrimplb.app.routing.condition;

import java.util.Optional;
import java.util.Set;

/**
 * Drains the applications of this backend on request. Thread-safe.
 *
 * @param reports what the backend tells the load balancers
 * @param tracker what they answer
 */
public record DrainControl(ConditionReports reports, DrainTracker tracker) {
    /** Names of the applications that this backend announces. */
    public Set<String> applications() {
        return reports.applications();
    }

    /** Lets load balancers send no more requests to one application, or to all, until {@link #undrain}. */
    public DrainStatus drain(Optional<String> application) {
        reports.drain(application);
        return tracker.status();
    }

    /** Lets load balancers use one application, or all, again. */
    public DrainStatus undrain(Optional<String> application) {
        reports.undrain(application);
        return tracker.status();
    }

    public DrainStatus status() {
        return tracker.status();
    }
}
