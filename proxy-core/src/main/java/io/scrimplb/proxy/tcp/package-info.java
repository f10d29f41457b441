/**
 * Forwards raw TCP connections without parsing them. The application is chosen by the listening port or, for TLS
 * passthrough, by the server name that the client asks for.
 */
@NullMarked
package io.scrimplb.proxy.tcp;

import org.jspecify.annotations.NullMarked;
