/**
 * Connects the rollout logic to the clock, the proxy's counters, the other load balancers and the disk.
 *
 * <p>{@link io.scrimplb.app.routing.rollout.service.RolloutService} has a worker thread for timers, messages and
 * persistence. The decisions themselves are made on the control thread, in the same iteration that builds the spec. A
 * new version therefore never receives a request before its role has been decided.
 */
@NullMarked
package io.scrimplb.app.routing.rollout.service;

import org.jspecify.annotations.NullMarked;
