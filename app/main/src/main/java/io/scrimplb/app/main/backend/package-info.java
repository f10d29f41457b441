/**
 * The role {@code backend}. {@link io.scrimplb.app.main.backend.Backend} assembles it from the feature modules.
 */
@NullMarked
package io.scrimplb.app.main.backend;

import org.jspecify.annotations.NullMarked;
