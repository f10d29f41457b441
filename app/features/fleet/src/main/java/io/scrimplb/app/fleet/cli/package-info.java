/** The commands {@code orchestrator} and {@code config store}. */
@NullMarked
package io.scrimplb.app.fleet.cli;

import org.jspecify.annotations.NullMarked;
