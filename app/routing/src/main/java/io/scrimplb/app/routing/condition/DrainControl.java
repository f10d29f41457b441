package io.scrimplb.app.routing.condition;

import java.util.Optional;
import java.util.Set;

/** Drains the applications of this backend on request. Thread-safe. */
public final class DrainControl {
    private final ConditionReports reports;
    private final DrainTracker tracker;

    /**
     * @param reports sends drain requests to the load balancers
     * @param tracker collects the load balancers' responses
     */
    public DrainControl(ConditionReports reports, DrainTracker tracker) {
        this.reports = reports;
        this.tracker = tracker;
    }

    public ConditionReports reports() {
        return reports;
    }

    public DrainTracker tracker() {
        return tracker;
    }

    /** Returns the names of the applications that this backend announces. */
    public Set<String> applications() {
        return reports.applications();
    }

    /**
     * Tells the load balancers to stop sending requests to the given application until {@link #undrain} is called. An
     * empty argument selects all applications.
     */
    public DrainStatus drain(Optional<String> application) {
        reports.drain(application);
        return tracker.status();
    }

    /** Puts the given application back into service. An empty argument selects all applications. */
    public DrainStatus undrain(Optional<String> application) {
        reports.undrain(application);
        return tracker.status();
    }

    public DrainStatus status() {
        return tracker.status();
    }
}
