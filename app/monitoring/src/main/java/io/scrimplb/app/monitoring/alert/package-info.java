/**
 * Notifies webhooks of incidents, so that nobody needs Prometheus for that. {@link io.scrimplb.app.monitoring.alert.Alerts} is the entry.
 *
 * <p>{@link io.scrimplb.app.monitoring.alert.ProblemIncidents} turns the list of problems into incidents.
 * {@link io.scrimplb.app.monitoring.alert.IncidentTable} decides what to report: the load
 * balancers share their tables, so that only one of them reports each incident. {@link io.scrimplb.app.monitoring.alert.WebhookQueue} delivers.
 */
@NullMarked
package io.scrimplb.app.monitoring.alert;

import org.jspecify.annotations.NullMarked;
