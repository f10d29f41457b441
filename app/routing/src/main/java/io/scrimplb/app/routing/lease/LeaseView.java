package io.scrimplb.app.routing.lease;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Route;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A lease as shown by the admin API.
 *
 * @param id the cluster-wide ID of the lease
 * @param endpoint the application's address
 * @param by the name of the caller that last announced the endpoint
 * @param left the time until the lease expires
 * @param answered the time since the endpoint last passed a health check on any load balancer; empty if it never did
 * @param failure why this load balancer's latest check failed; empty if it passed or no check has run
 * @param routes the routes to the endpoint, such as {@code :443 shop.example.com/cart}
 * @param problems one line for each part of the announcement that is not served
 */
public record LeaseView(
        String id,
        Application application,
        String endpoint,
        String by,
        Duration length,
        Duration left,
        Optional<Duration> answered,
        String failure,
        List<Route> routes,
        List<String> problems) {}
