/**
 * The life cycle of the running parts of a process.
 *
 * <p>Each part implements {@link Feature}. When it opens, it registers its API resources, metrics and problems with the {@link
 * FeatureContext}. {@link Features} takes all parts of a role through their steps. A backend lists its features itself. In a load balancer,
 * each feature module adds its own, and uses a {@link FeatureOrder} where their place matters.
 */
@NullMarked
package io.scrimplb.app.core.feature;

import org.jspecify.annotations.NullMarked;
