/**
 * The control thread, which applies cluster events to the proxy.
 *
 * <p>{@link io.scrimplb.app.routing.control.ControlLoop} has one mailbox and one thread. Any thread can post an event
 * without blocking. The control thread passes events to the {@link io.scrimplb.app.routing.registry.Registry}, and
 * combines a burst of events into a single new spec for the proxy. Readers get an immutable {@link
 * io.scrimplb.app.routing.control.ControlStatus}.
 */
@NullMarked
package io.scrimplb.app.routing.control;

import org.jspecify.annotations.NullMarked;
