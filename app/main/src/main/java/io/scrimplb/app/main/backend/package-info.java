/**
 * The role {@code backend}. {@link io.scrimplb.app.main.backend.Backend} lists its features.
 */
@NullMarked
package io.scrimplb.app.main.backend;

import org.jspecify.annotations.NullMarked;
