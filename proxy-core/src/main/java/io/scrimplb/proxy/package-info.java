/**
 * The proxy's entry points. {@link io.scrimplb.proxy.ProxyEngine} compiles a spec into a snapshot, which the event
 * loops read. It does not depend on the cluster, files or the admin address, so other programs can embed it through
 * {@link io.scrimplb.proxy.ProxyServer}. The public API is listed in {@code app/docs/how-to/embedding.md}.
 */
@NullMarked
package io.scrimplb.proxy;

import org.jspecify.annotations.NullMarked;
