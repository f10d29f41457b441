/**
 * The proxy's entry points. {@link io.scrimplb.proxy.ProxyEngine} compiles the configuration into a snapshot, which the
 * event loops read.
 *
 * <p>The proxy does not depend on the cluster, on files or on the admin API, so other programs can embed it through
 * {@link io.scrimplb.proxy.ProxyServer}. The public API is listed in {@code app/docs/development/embedding.md}.
 */
@NullMarked
package io.scrimplb.proxy;

import org.jspecify.annotations.NullMarked;
