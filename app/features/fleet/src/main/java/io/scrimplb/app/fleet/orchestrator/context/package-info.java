/**
 * Services that the load balancer provides to the orchestrator. This package is separate so that setting up the
 * services loads no orchestrator classes.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.context;

import org.jspecify.annotations.NullMarked;
