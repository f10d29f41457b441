/** Hostile or stalled peers, and the limits of memory. */
@NullMarked
package io.scrimplb.app.it.floods;

import org.jspecify.annotations.NullMarked;
