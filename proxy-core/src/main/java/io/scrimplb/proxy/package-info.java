/**
 * The proxy as a whole. {@link io.scrimplb.proxy.ProxyEngine} compiles a spec into a snapshot, which the event loops read. It
 * does not depend on the cluster, on files or on the admin address, so it can be embedded in other programs.
 * Those use {@link io.scrimplb.proxy.ProxyServer}; {@code app/docs/how-to/embedding.md} lists the public API.
 */
@NullMarked
package io.scrimplb.proxy;

import org.jspecify.annotations.NullMarked;
