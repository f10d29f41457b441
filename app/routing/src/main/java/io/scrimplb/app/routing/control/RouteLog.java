package io.scrimplb.app.routing.control;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Difference;
import io.scrimplb.app.platform.process.LogLimiter;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs one line whenever an application's routes, availability or versions change, or the application is removed. Not
 * thread-safe.
 */
final class RouteLog {
    /** Maximum number of routes listed in a log line. */
    private static final int MAX_LISTED = 5;

    private final Logger log;
    private final LogLimiter limiter;
    private List<ApplicationStatus> logged = List.of();

    RouteLog(Logger log) {
        this.log = log;
        this.limiter = new LogLimiter(log, "application changes");
    }

    LogLimiter limiter() {
        return limiter;
    }

    void settle(List<ApplicationStatus> applications, Instant at) {
        Difference<ApplicationStatus> changed = Difference.by(ApplicationStatus::name, logged, applications);
        logged = applications;
        Map<String, ApplicationStatus> before = new HashMap<>();
        changed.removed().forEach(application -> before.put(application.name(), application));
        Set<String> gone = new TreeSet<>(before.keySet());
        for (ApplicationStatus application : changed.added()) {
            ApplicationStatus old = before.get(application.name());
            gone.remove(application.name());
            String state = state(application);
            if ((old == null || !state.equals(state(old))) && limiter.take(at)) {
                log.info("application {}: {}", application.name(), state);
            }
        }
        for (String name : gone) {
            if (limiter.take(at)) {
                log.info("application {}: gone", name);
            }
        }
        changed.added().forEach(application -> settleVersions(before.get(application.name()), application, at));
    }

    private void settleVersions(@Nullable ApplicationStatus before, ApplicationStatus application, Instant at) {
        RolloutPlan plan = application.rollout().plan();
        if (plan.versions().isEmpty()) {
            return;
        }
        for (RolloutPlan.Entry change : plan.changesSince(
                before == null ? RolloutPlan.NONE : before.rollout().plan())) {
            if (limiter.take(at)) {
                log.info("application {}: version {}", application.name(), change.sentence());
            }
        }
    }

    private static String state(ApplicationStatus application) {
        List<Route> routes = application.routes();
        if (application.forgottenAt() != null) {
            return routes.isEmpty() ? "no endpoint left" : "no endpoint left, answers 503";
        }
        return routes.isEmpty() ? "not routed" : "routed from " + Problem.listed(routes, MAX_LISTED);
    }
}
