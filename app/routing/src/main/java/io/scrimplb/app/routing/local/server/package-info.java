/** What the servers of local applications have in common: their interface, and how they report a problem. */
@NullMarked
package io.scrimplb.app.routing.local.server;

import org.jspecify.annotations.NullMarked;
