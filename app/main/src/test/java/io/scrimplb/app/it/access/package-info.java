/** Logins, address lists and bans, and that protection fails closed. */
@NullMarked
package io.scrimplb.app.it.access;

import org.jspecify.annotations.NullMarked;
