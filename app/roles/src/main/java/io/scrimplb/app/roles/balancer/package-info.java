/**
 * The components common to all load balancers, and the extension points for feature modules.
 *
 * <p>{@link BalancerCore} creates and wires the common components. Each {@link FeatureModule} then adds its features,
 * and a {@link BalancerExtension} if it needs to hook into those components. {@code ProxyUpdater} passes the results of
 * the control thread to the proxy, and {@link ActiveConfig} holds the current configuration.
 */
@NullMarked
package io.scrimplb.app.roles.balancer;

import org.jspecify.annotations.NullMarked;
