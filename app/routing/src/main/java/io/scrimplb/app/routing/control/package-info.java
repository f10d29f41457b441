/**
 * The control thread, which turns cluster events into changes of the proxy.
 *
 * <p>{@link io.scrimplb.app.routing.control.ControlLoop} has one mailbox and one thread. Any thread may post an event, and
 * returns at once. The control thread passes events to the {@link io.scrimplb.app.routing.registry.Registry}, and gives the
 * proxy one new spec for a whole burst of them. Readers get an immutable {@link io.scrimplb.app.routing.control.ControlStatus}.
 */
@NullMarked
package io.scrimplb.app.routing.control;

import org.jspecify.annotations.NullMarked;
