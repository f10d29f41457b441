/**
 * Creates and removes machines. Each provider has its own implementation of {@link
 * io.scrimplb.app.fleet.orchestrator.actuator.Actuator}.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.actuator;

import org.jspecify.annotations.NullMarked;
