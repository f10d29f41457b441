/** Metrics, the access log, history, alerts, the doctor and the console. {@link io.scrimplb.app.monitoring.MonitoringModule} adds them to the program. */
@NullMarked
package io.scrimplb.app.monitoring;

import org.jspecify.annotations.NullMarked;
