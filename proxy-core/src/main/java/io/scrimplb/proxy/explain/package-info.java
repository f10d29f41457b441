/**
 * Explains how the proxy would handle a request. The explanation is based on the proxy's live state and has no side
 * effects. The entry point is {@link io.scrimplb.proxy.explain.Explainer}.
 */
@NullMarked
package io.scrimplb.proxy.explain;

import org.jspecify.annotations.NullMarked;
