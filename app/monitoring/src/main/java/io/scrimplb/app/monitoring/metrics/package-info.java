/**
 * The metrics of traffic, memory, certificates and the cluster. They are Micrometer meters, except for the traffic:
 * see {@link TrafficCollector}.
 */
@NullMarked
package io.scrimplb.app.monitoring.metrics;

import org.jspecify.annotations.NullMarked;
