/**
 * Decides which versions of an application serve, and which wait.
 *
 * <ul>
 *   <li>{@code RolloutState} is all that has to be remembered: the current version, and what was decided about others. Load balancers
 *       exchange it and merge it part by part.
 *   <li>{@code PeerReports} keeps which versions serve at the other load balancers.
 *   <li>{@code RolloutPlanner} derives a {@link io.scrimplb.app.routing.rollout.RolloutPlan} from these, from the offered versions and from the
 *       settings.
 *   <li>{@code CanaryTrial} collects how a new version does beside the current one, and {@code CanaryJudge} compares them.
 *   <li>{@code Rollout} joins these for one application, and {@link io.scrimplb.app.routing.rollout.Rollouts} has one for each.
 * </ul>
 *
 * <p>This package has no threads, no I/O and no clock. Everything that it hands out is immutable.
 */
@NullMarked
package io.scrimplb.app.routing.rollout;

import org.jspecify.annotations.NullMarked;
