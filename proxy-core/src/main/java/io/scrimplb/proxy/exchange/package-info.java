/**
 * One request and its response, for every combination of HTTP versions.
 *
 * <p>An {@link io.scrimplb.proxy.exchange.Exchange} connects a {@link io.scrimplb.proxy.exchange.ClientStream} with an {@link
 * io.scrimplb.proxy.exchange.EndpointStream}; the packages {@code h1}, {@code h2} and {@code h3} implement them. The exchange is the
 * state machine, and the other classes make decisions for it without depending on it. For example, the
 * {@link io.scrimplb.proxy.exchange.FilterRunner} takes the request through its filters to the application, and the
 * {@link io.scrimplb.proxy.exchange.EndpointSearch} chooses the endpoint. Heads are always kept in HTTP/1.1 form. Everything belongs to one
 * event loop.
 */
@NullMarked
package io.scrimplb.proxy.exchange;

import org.jspecify.annotations.NullMarked;
