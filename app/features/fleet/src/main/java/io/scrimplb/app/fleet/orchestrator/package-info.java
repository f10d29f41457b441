/**
 * Adds and removes machines automatically. {@link io.scrimplb.app.fleet.orchestrator.OrchestratorFeature} loads the
 * subpackages on demand.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator;

import org.jspecify.annotations.NullMarked;
