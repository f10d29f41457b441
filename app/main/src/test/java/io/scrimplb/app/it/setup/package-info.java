/** What a new user does first, and the machines on which that must work. */
@NullMarked
package io.scrimplb.app.it.setup;

import org.jspecify.annotations.NullMarked;
