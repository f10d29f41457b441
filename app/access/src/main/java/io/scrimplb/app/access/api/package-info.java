/** The resources of the admin API for bans and for sessions of the console, and the domain of the console. */
@NullMarked
package io.scrimplb.app.access.api;

import org.jspecify.annotations.NullMarked;
