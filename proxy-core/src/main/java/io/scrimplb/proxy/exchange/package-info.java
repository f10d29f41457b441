/**
 * Forwards a request and its response between any two HTTP versions.
 *
 * <p>An {@link io.scrimplb.proxy.exchange.Exchange} is a state machine that connects a {@link
 * io.scrimplb.proxy.exchange.ClientStream} to an {@link io.scrimplb.proxy.exchange.EndpointStream}. The packages {@code
 * h1}, {@code h2} and {@code h3} implement the streams.
 *
 * <p>The exchange delegates decisions to independent helpers. For example, {@link
 * io.scrimplb.proxy.exchange.FilterRunner} runs the filters, and {@link io.scrimplb.proxy.exchange.EndpointSearch}
 * chooses the endpoint.
 *
 * <p>Message heads are always stored in HTTP/1.1 form. Each object is confined to one event loop.
 */
@NullMarked
package io.scrimplb.proxy.exchange;

import org.jspecify.annotations.NullMarked;
