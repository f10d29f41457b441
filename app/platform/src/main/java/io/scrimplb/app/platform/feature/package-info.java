/**
 * Starts and stops the components of a process, which are called features.
 *
 * <p>A component implements {@link Feature}. When opened, it registers its API resources, metrics and problems with the
 * {@link FeatureContext}. The {@link Features} class drives the life cycle of all components.
 *
 * <p>{@link FeatureGroup} gives the order in which a load balancer and a backend start and stop their features.
 */
@NullMarked
package io.scrimplb.app.platform.feature;

import org.jspecify.annotations.NullMarked;
