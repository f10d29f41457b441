/**
 * What every load balancer has, and how feature modules add to it.
 *
 * <p>{@link BalancerCore} creates and connects the common parts. Each {@link FeatureModule} then adds its features, and a {@link
 * BalancerExtension} if it has to take part in what the common parts do. {@code ProxyUpdater} passes the results of the control thread to
 * the proxy, and {@link ActiveConfig} holds the configuration that is in force.
 */
@NullMarked
package io.scrimplb.app.routing.balancer;

import org.jspecify.annotations.NullMarked;
