package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.report.ProblemReport;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.status.Status;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What {@link Alerts} reads each time it checks for problems.
 *
 * @param status supplies this load balancer's status, or empty while it is still starting
 * @param peers supplies the problems of the other load balancers by member ID; may block
 * @param shared supplies the cluster's configuration, which tells what is under maintenance
 */
public record AlertSources(
        Supplier<Optional<Status>> status,
        Supplier<Map<String, ProblemReport>> peers,
        Supplier<AlertConfig> config,
        Supplier<SharedConfig> shared) {}
