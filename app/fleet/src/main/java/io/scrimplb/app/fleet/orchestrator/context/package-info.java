/**
 * The load balancer services that the orchestrator depends on. This is a separate package so that creating the context
 * does not load any orchestrator classes.
 */
@NullMarked
package io.scrimplb.app.fleet.orchestrator.context;

import org.jspecify.annotations.NullMarked;
