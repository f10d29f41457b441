/** Applications in containers, found by their labels. */
@NullMarked
package io.scrimplb.app.it.containers;

import org.jspecify.annotations.NullMarked;
