/**
 * Notifies webhooks of incidents without requiring Prometheus. The entry point is {@link
 * io.scrimplb.app.monitoring.alert.Alerts}.
 *
 * <p>{@link io.scrimplb.app.monitoring.alert.ProblemIncidents} groups problems into incidents. {@link
 * io.scrimplb.app.monitoring.alert.IncidentTable} decides what to report; the load balancers share their tables so that
 * each incident is reported only once. {@link io.scrimplb.app.monitoring.alert.WebhookQueue} delivers the messages.
 */
@NullMarked
package io.scrimplb.app.monitoring.alert;

import org.jspecify.annotations.NullMarked;
