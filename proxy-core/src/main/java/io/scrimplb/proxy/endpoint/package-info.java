/**
 * Endpoints, the addresses at which applications listen. Each configuration snapshot has its own {@link
 * io.scrimplb.proxy.endpoint.Endpoint} objects. An endpoint's {@link io.scrimplb.proxy.endpoint.EndpointState} is
 * carried over from one snapshot to the next.
 */
@NullMarked
package io.scrimplb.proxy.endpoint;

import org.jspecify.annotations.NullMarked;
