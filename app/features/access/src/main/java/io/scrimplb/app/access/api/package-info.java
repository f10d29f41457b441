/** Provides the admin API resources for bans and console sessions, and serves the console on its own domain. */
@NullMarked
package io.scrimplb.app.access.api;

import org.jspecify.annotations.NullMarked;
