/** The resources of the admin API for the status, announcements, roll-outs and {@code scrimp explain}. */
@NullMarked
package io.scrimplb.app.routing.api;

import org.jspecify.annotations.NullMarked;
