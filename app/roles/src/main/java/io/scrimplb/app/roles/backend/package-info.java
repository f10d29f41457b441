/**
 * The components common to all backends, regardless of which feature modules the build contains. The modules add their
 * features to {@link io.scrimplb.app.roles.backend.BackendCore}.
 */
@NullMarked
package io.scrimplb.app.roles.backend;

import org.jspecify.annotations.NullMarked;
