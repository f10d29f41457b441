/**
 * Connects the decisions about versions with the world: the clock, the proxy's counters, the other load balancers and the disk.
 *
 * <p>{@link io.scrimplb.app.routing.rollout.service.RolloutService} has a thread for time, messages and the file. The decisions themselves are made on the
 * control thread, in the same turn that writes the spec. So no request reaches a new version before it is known whether that has to wait.
 */
@NullMarked
package io.scrimplb.app.routing.rollout.service;

import org.jspecify.annotations.NullMarked;
