/**
 * Scales the number of load balancers and backends. The entry point is {@link
 * io.scrimplb.app.fleet.orchestrator.scaling.Orchestrator}. Every load balancer runs an {@link
 * io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorDelegate}, which answers the orchestrators' requests.
 *
 * <ul>
 * <li>{@code OrchestratorRoles} picks the master orchestrator and divides the members among the orchestrators.
 * <li>{@code LoadCollector} sends load measurements to the master, and {@code LoadSnapshot} aggregates them.
 * <li>{@code Scaler} makes the scaling decisions.
 * <li>{@code ScalingController} records each decision in the {@code Ledger}. A {@code LedgerStore} must persist the
 * decision before the cloud provider is called.
 * </ul>
 *
 * <p>The decision logic performs no I/O and reads no clock. Times are monotonic milliseconds and are never compared
 * between processes.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.scaling;

import org.jspecify.annotations.NullMarked;
