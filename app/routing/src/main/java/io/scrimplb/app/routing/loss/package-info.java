/**
 * Tells the operator when a route loses protection.
 *
 * <p>{@link io.scrimplb.app.routing.loss.EnforcedRoutes} compares each spec that the proxy serves with what its routes
 * enforced before. It knows nothing of guards, so that it also notices their mistakes. {@link
 * io.scrimplb.app.routing.loss.LossReports} saves that record, and reports the losses. {@link
 * io.scrimplb.app.routing.loss.LossPrediction} looks at an edit before it is made. None of them changes a route.
 */
@NullMarked
package io.scrimplb.app.routing.loss;

import org.jspecify.annotations.NullMarked;
