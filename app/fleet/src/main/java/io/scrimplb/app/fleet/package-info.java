/** DNS, the virtual IP, trees, the orchestrator and PostgreSQL. {@link io.scrimplb.app.fleet.FleetModule} adds them to the program. */
@NullMarked
package io.scrimplb.app.fleet;

import org.jspecify.annotations.NullMarked;
