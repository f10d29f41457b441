/** Makes and removes machines. {@link io.scrimplb.app.fleet.orchestrator.actuator.Actuator} is the contract; there is one class for each provider. */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.actuator;

import org.jspecify.annotations.NullMarked;
