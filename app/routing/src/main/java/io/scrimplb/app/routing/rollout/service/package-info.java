/**
 * Connects the rollout logic to the clock, the proxy's counters, the other load balancers and the disk.
 *
 * <p>{@link io.scrimplb.app.routing.rollout.service.RolloutService} handles timers, messages and files on a worker
 * thread. Rollout decisions, however, are made on the control thread while it builds the proxy's configuration. This
 * ensures that a new version cannot receive requests before the rollout allows it.
 */
@NullMarked
package io.scrimplb.app.routing.rollout.service;

import org.jspecify.annotations.NullMarked;
