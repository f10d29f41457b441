/**
 * Runs the load balancer or backend process. This package handles signals and the replacement of a running load
 * balancer.
 */
@NullMarked
package io.scrimplb.app.main.runtime;

import org.jspecify.annotations.NullMarked;
