/** Admin API resources for status, announcements, rollouts and {@code scrimp explain}. */
@NullMarked
package io.scrimplb.app.routing.api;

import org.jspecify.annotations.NullMarked;
