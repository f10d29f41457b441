/**
 * The metrics of traffic, memory, certificates and maintenance. They are Micrometer meters, except for the traffic:
 * see {@link TrafficCollector}. Other features register their metrics themselves.
 */
@NullMarked
package io.scrimplb.app.monitoring.metrics;

import org.jspecify.annotations.NullMarked;
