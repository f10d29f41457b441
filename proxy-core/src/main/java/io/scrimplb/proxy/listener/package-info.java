/**
 * Accepts client connections. This package opens and closes listening sockets and limits the number of connections. It
 * also gives each connection the handlers that it needs: PROXY header, TLS, HTTP or TCP.
 */
@NullMarked
package io.scrimplb.proxy.listener;

import org.jspecify.annotations.NullMarked;
