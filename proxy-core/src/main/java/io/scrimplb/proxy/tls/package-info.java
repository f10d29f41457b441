/**
 * TLS support: ClientHello parsing, certificate selection, and the TLS contexts for client and endpoint connections.
 */
@NullMarked
package io.scrimplb.proxy.tls;

import org.jspecify.annotations.NullMarked;
