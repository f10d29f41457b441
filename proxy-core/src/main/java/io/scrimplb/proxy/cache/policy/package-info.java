/**
 * The rules of the shared cache, as pure functions of request, response and time. Nothing here has state, reads a clock or
 * does I/O. Section numbers without an RFC refer to RFC 9111.
 *
 * <p>{@link io.scrimplb.proxy.cache.policy.CacheRequest} decides whether a request may use the cache, and under which key.
 * {@link io.scrimplb.proxy.cache.policy.StoragePolicy} decides whether a response is stored. The resulting {@link
 * io.scrimplb.proxy.cache.policy.StoredHead} knows who may get the response, and for how long. {@link
 * io.scrimplb.proxy.cache.policy.Answer} applies a request's conditions and range to it.
 *
 * <p>The rules are stricter than the RFC wherever an application that forgot a header could leak a user's page.
 */
@NullMarked
package io.scrimplb.proxy.cache.policy;

import org.jspecify.annotations.NullMarked;
