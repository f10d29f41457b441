/** The addresses of clients, the PROXY protocol that carries them, and sets of networks. */
@NullMarked
package io.scrimplb.proxy.transport.address;

import org.jspecify.annotations.NullMarked;
