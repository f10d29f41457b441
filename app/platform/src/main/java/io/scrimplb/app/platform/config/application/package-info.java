/**
 * Reads the definition of an application from a file, a flag, labels, an API request or an announcement. All of them
 * use the keys of {@link ApplicationSchema}.
 */
@NullMarked
package io.scrimplb.app.platform.config.application;

import org.jspecify.annotations.NullMarked;
