/**
 * The memory of the cache. The rules are in {@code cache.policy}, and the connection to requests is in {@code exchange}.
 *
 * <p>One {@link io.scrimplb.proxy.cache.ObjectStore} holds the responses of all applications and the contents of static
 * files. An {@link io.scrimplb.proxy.cache.ApplicationCache} is one application's view of it, until a deploy or a change
 * replaces that view. A {@link io.scrimplb.proxy.cache.Fill} is a response on its way into the store, which requests on any
 * event loop read as it arrives.
 *
 * <p>Bodies are arrays on the heap, so an evicted body stays valid for its readers. They {@linkplain
 * io.scrimplb.proxy.cache.StoredBody#pin pin} it, and are charged for it from then on, like for any other buffer.
 */
@NullMarked
package io.scrimplb.proxy.cache;

import org.jspecify.annotations.NullMarked;
