/**
 * Explains how a request would be handled, and why. It consults the same objects as a real request, without modifying
 * them. Start with {@link io.scrimplb.proxy.explain.Explainer}.
 */
@NullMarked
package io.scrimplb.proxy.explain;

import org.jspecify.annotations.NullMarked;
