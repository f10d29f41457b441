/**
 * Adds and removes load balancers and backends. The entry point is {@link
 * io.scrimplb.app.fleet.orchestrator.scaling.Orchestrator}, and {@link
 * io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorAgent} is its counterpart on every load balancer.
 *
 * <p>{@code OrchestratorRoles} determines the master and assigns each orchestrator a share of the members. {@code
 * LoadCollector} sends their load to the master, where {@code LoadSnapshot} aggregates it. {@code CertificateMonitor}
 * checks their TLS certificates.
 *
 * <p>{@code Scaler} makes the scaling decisions. {@code ScalingController} records each decision in the {@code Ledger},
 * and allows a provider call only after a {@code LedgerStore} has written it to the primary's disk or to the database.
 *
 * <p>The decision logic performs no I/O and reads no clock. Its times are monotonic milliseconds, which are never
 * compared between processes.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.scaling;

import org.jspecify.annotations.NullMarked;
