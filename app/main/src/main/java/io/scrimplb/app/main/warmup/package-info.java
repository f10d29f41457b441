/** Runs the load balancer's code in advance, so that it is already loaded when the first clients arrive. */
@NullMarked
package io.scrimplb.app.main.warmup;

import org.jspecify.annotations.NullMarked;
