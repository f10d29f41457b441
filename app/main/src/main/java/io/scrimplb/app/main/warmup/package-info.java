/**
 * Runs the code of a load balancer once, so that its first clients find it loaded.
 */
@NullMarked
package io.scrimplb.app.main.warmup;

import org.jspecify.annotations.NullMarked;
