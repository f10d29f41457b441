/**
 * What the orchestrator uses of its load balancer. A package of its own, so that creating it loads no orchestrator.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.context;

import org.jspecify.annotations.NullMarked;
