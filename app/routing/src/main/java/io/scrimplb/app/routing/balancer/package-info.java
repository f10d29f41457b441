/** What every load balancer has, and the place where a {@link io.scrimplb.app.routing.balancer.FeatureModule} adds to it. */
@NullMarked
package io.scrimplb.app.routing.balancer;

import org.jspecify.annotations.NullMarked;
