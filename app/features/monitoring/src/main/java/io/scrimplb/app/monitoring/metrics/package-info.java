/**
 * Metrics for traffic, memory, certificates and maintenance. The traffic metrics come from {@link TrafficCollector},
 * and the rest are Micrometer meters. Other features register their own metrics.
 */
@NullMarked
package io.scrimplb.app.monitoring.metrics;

import org.jspecify.annotations.NullMarked;
