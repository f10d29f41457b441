/**
 * The life cycle of features, which are the running parts of a process.
 *
 * <p>Each part implements {@link Feature}. When a feature opens, it registers its API resources, metrics and problems
 * with the {@link FeatureContext}. The class {@link Features} moves all features of a role through the life cycle.
 *
 * <p>A backend lists its features itself. In a load balancer, each module adds its own features. If their order
 * matters, the module specifies a {@link FeatureOrder}.
 */
@NullMarked
package io.scrimplb.app.core.feature;

import org.jspecify.annotations.NullMarked;
