/**
 * What {@code scrimp doctor} checks. {@link io.scrimplb.app.monitoring.doctor.LoadBalancerChecks} and {@link
 * io.scrimplb.app.monitoring.doctor.BackendChecks} run in the process, because only it knows its ports, certificates and members.
 * {@link io.scrimplb.app.monitoring.doctor.OfflineChecks} runs in the command if no process answers.
 *
 * <p>Each check returns findings and never throws. It takes a few seconds at most, whatever the network does.
 */
@NullMarked
package io.scrimplb.app.monitoring.doctor;

import org.jspecify.annotations.NullMarked;
