/**
 * Adds and removes load balancers and backends. {@link io.scrimplb.app.fleet.orchestrator.scaling.Orchestrator} is the entry, and {@link
 * io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorAgent} is the part of every load balancer.
 *
 * <p>{@code OrchestratorRoles} finds the master and the shares. {@code LoadCollector} brings the figures of each share to the master, and {@code LoadSnapshot} sums
 * them up. {@code CertificateMonitor} looks at what the load balancers of a share show by TLS.
 * {@code Scaler} decides. {@code ScalingController} writes each decision to the {@code Ledger}, and lets a provider be called only when a
 * {@code LedgerStore} has made it safe: on the disk of the primary, or in the database. All that decides has no I/O and no clock. Its times are
 * milliseconds of a monotonic clock, which are never compared between processes.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.scaling;

import org.jspecify.annotations.NullMarked;
