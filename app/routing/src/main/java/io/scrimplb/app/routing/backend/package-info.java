/**
 * What every backend has, whichever feature modules the program contains. The modules add their features to {@link
 * io.scrimplb.app.routing.backend.BackendCore}.
 */
@NullMarked
package io.scrimplb.app.routing.backend;

import org.jspecify.annotations.NullMarked;
