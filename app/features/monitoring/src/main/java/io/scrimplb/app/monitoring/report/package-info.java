/**
 * Builds cluster-wide reports from the state of all load balancers. The entry point is {@link FleetView}. It sends a
 * {@link FleetRequest} to the other load balancers, and merges their responses with the local data from {@link
 * LocalReport}. These reports are computed and exchanged on demand, and regularly if alerts are on.
 *
 * <p>{@link TrafficHistory} keeps 30 days of charts and the {@link UsageLedger}, and {@link SavedHistory} saves both to
 * disk. {@link Overview} builds the data for the console's first page.
 *
 * <p>Each load balancer records recent changes in its own {@link EventLog}, and {@link FleetView} merges these logs
 * too.
 */
@NullMarked
package io.scrimplb.app.monitoring.report;

import org.jspecify.annotations.NullMarked;
