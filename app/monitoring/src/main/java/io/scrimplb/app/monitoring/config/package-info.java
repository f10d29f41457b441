/** The sections of the configuration that belong to this module. */
@NullMarked
package io.scrimplb.app.monitoring.config;

import org.jspecify.annotations.NullMarked;
