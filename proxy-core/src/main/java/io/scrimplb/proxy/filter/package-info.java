/**
 * Request and response filters. A {@link io.scrimplb.proxy.filter.RequestFilter} can answer a request, edit its
 * headers, suspend it, pass it to a {@link io.scrimplb.proxy.filter.Responder}, or add a {@link
 * io.scrimplb.proxy.filter.ResponseStage}. A listener's filters apply to all its requests, and a route's filters apply
 * to one application.
 */
@NullMarked
package io.scrimplb.proxy.filter;

import org.jspecify.annotations.NullMarked;
