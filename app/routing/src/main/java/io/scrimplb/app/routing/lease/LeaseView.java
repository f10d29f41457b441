package io.scrimplb.app.routing.lease;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.Application;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A lease as the admin API shows it.
 *
 * @param id names it on all load balancers
 * @param endpoint address of the application
 * @param by name of the caller who announced it last
 * @param left time until it ends
 * @param answered time since the endpoint last passed a health check of any load balancer; empty if it never did
 * @param failure why the last check of this load balancer failed; empty if it passed, or if there was none
 * @param routes the routes that lead to it, such as {@code :443 shop.example.com/cart}
 * @param problems what it asked for and does not get, one line each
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
