/**
 * Loads and reloads the configuration from flags, the environment and a file. The entry point is {@link ConfigLoader}.
 */
@NullMarked
package io.scrimplb.app.platform.config.load;

import org.jspecify.annotations.NullMarked;
