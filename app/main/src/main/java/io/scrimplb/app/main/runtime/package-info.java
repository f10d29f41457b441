/**
 * Runs a role as a process: signals, and the replacement of a running load balancer.
 */
@NullMarked
package io.scrimplb.app.main.runtime;

import org.jspecify.annotations.NullMarked;
