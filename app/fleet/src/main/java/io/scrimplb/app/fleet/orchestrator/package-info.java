/**
 * Adds and removes machines. {@link io.scrimplb.app.fleet.orchestrator.OrchestratorFeature} loads the packages below when
 * they are needed.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator;

import org.jspecify.annotations.NullMarked;
