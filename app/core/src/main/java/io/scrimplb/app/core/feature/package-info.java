/**
 * Where a feature plugs in. It implements {@link io.scrimplb.app.core.feature.Feature}, and the role that has it lists it
 * in its {@link io.scrimplb.app.core.feature.Features}.
 */
@NullMarked
package io.scrimplb.app.core.feature;

import org.jspecify.annotations.NullMarked;
