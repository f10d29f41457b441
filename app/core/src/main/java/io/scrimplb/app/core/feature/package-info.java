/**
 * Starts and stops the components of a process, which are called features.
 *
 * <p>A component implements {@link Feature}. When opened, it registers its API resources, metrics and problems with the
 * {@link FeatureContext}. The {@link Features} class drives the life cycle of all components.
 *
 * <p>A backend defines its features in one list. A load balancer collects its features from modules, which can control
 * the ordering through {@link FeatureOrder}.
 */
@NullMarked
package io.scrimplb.app.core.feature;

import org.jspecify.annotations.NullMarked;
