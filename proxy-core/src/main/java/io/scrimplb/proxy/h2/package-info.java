/**
 * HTTP/2 (RFC 9113) connections to clients and endpoints. Netty decodes frames and tracks stream state. Headers are
 * converted to HTTP/1.1 form, so that the same parser validates all HTTP versions.
 */
@NullMarked
package io.scrimplb.proxy.h2;

import org.jspecify.annotations.NullMarked;
