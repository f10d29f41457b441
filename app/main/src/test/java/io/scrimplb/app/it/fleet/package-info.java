/** DNS, the virtual IP, trees, the orchestrator and PostgreSQL. */
@NullMarked
package io.scrimplb.app.it.fleet;

import org.jspecify.annotations.NullMarked;
