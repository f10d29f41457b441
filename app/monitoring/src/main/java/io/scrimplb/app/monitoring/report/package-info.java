/**
 * What all load balancers of a cluster know together. {@link FleetView} is the entry: it asks the others with a {@link FleetRequest}
 * and merges their answers with the own one from {@link LocalReport}. Nothing is sent or measured while nobody asks.
 *
 * <p>{@link TrafficHistory} keeps charts and the {@link UsageLedger} of 30 days, and {@link SavedHistory} their files. {@link Overview} makes the
 * first page of the console.
 *
 * <p>{@link EventLog} keeps what has changed lately. Each load balancer keeps its own, and {@link FleetView} merges them, too.
 */
@NullMarked
package io.scrimplb.app.monitoring.report;

import org.jspecify.annotations.NullMarked;
