/**
 * Parses and writes HTTP messages. This package does not manage connections.
 *
 * <p>{@link io.scrimplb.proxy.http.RequestHead} and {@link io.scrimplb.proxy.http.ResponseHead} parse the start line
 * and headers. HTTP/2 headers are first converted to HTTP/1.1 form, so they pass the same checks. {@link
 * io.scrimplb.proxy.http.MessageBody} reads bodies. {@link io.scrimplb.proxy.http.LocalReply} defines the proxy's error
 * responses.
 */
@NullMarked
package io.scrimplb.proxy.http;

import org.jspecify.annotations.NullMarked;
