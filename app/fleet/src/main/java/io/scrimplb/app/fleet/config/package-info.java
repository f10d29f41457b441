/** The sections {@code dns}, {@code virtual-ip}, {@code orchestrator}, {@code store} and {@code parents} of the configuration. */
@NullMarked
package io.scrimplb.app.fleet.config;

import org.jspecify.annotations.NullMarked;
