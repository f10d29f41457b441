/**
 * The checks behind {@code scrimp doctor}. {@link io.scrimplb.app.monitoring.doctor.LoadBalancerChecks} and {@link
 * io.scrimplb.app.monitoring.doctor.BackendChecks} run in the server process, because only it knows its ports,
 * certificates and members. {@link io.scrimplb.app.monitoring.doctor.OfflineChecks} runs in the CLI if no process
 * responds.
 *
 * <p>A check that fails or times out is reported as a finding. The checks take a few seconds at most, regardless of
 * network conditions.
 */
@NullMarked
package io.scrimplb.app.monitoring.doctor;

import org.jspecify.annotations.NullMarked;
