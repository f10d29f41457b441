/**
 * Defines these configuration sections: {@code dns}, {@code virtual-ip}, {@code orchestrator}, {@code store} and {@code
 * parents}.
 */
@NullMarked
package io.scrimplb.app.fleet.config;

import org.jspecify.annotations.NullMarked;
