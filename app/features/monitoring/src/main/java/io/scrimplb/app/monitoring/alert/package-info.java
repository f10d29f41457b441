/**
 * Notifies webhooks of incidents without requiring Prometheus. The entry point is {@link
 * io.scrimplb.app.monitoring.alert.Alerts}.
 *
 * <p>Each role has an {@link io.scrimplb.app.monitoring.alert.IncidentSource}.
 * {@link io.scrimplb.app.monitoring.alert.TrackedProblem} groups problems into incidents. {@link
 * io.scrimplb.app.monitoring.alert.IncidentTable} decides what to report, and
 * {@link io.scrimplb.app.monitoring.alert.WebhookQueue} delivers the messages.
 */
@NullMarked
package io.scrimplb.app.monitoring.alert;

import org.jspecify.annotations.NullMarked;
