/**
 * Decides which versions of an application receive requests and which must wait.
 *
 * <ul>
 * <li>{@code RolloutState} holds the persistent state: the current version and the decisions about other versions. Load
 * balancers exchange it and merge each part separately.
 * <li>{@code SourceHistory} notices when the operator changes a source back to a version that was replaced.
 * <li>{@code PeerReports} tracks which versions the other load balancers serve.
 * <li>{@code RolloutPlanner} derives a {@link io.scrimplb.app.routing.rollout.RolloutPlan} from the state, the reports,
 * the offered versions and the settings.
 * <li>{@code CanaryTrial} collects measurements for a canary and the current version, and {@code CanaryJudge} compares
 * them.
 * <li>{@code Rollout} combines these classes for one application, and {@link io.scrimplb.app.routing.rollout.Rollouts}
 * holds the rollouts of all applications.
 * </ul>
 *
 * <p>This package has no threads, I/O or clock. All returned values are immutable.
 */
@NullMarked
package io.scrimplb.app.routing.rollout;

import org.jspecify.annotations.NullMarked;
