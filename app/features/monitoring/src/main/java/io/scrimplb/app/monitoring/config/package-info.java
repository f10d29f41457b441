/** The sections {@code access-log} and {@code alerts} of the configuration. */
@NullMarked
package io.scrimplb.app.monitoring.config;

import org.jspecify.annotations.NullMarked;
