/**
 * Metrics, access logging, traffic history, alerts, {@code scrimp doctor} and the web console. {@link
 * io.scrimplb.app.monitoring.MonitoringModule} registers these features.
 */
@NullMarked
package io.scrimplb.app.monitoring;

import org.jspecify.annotations.NullMarked;
