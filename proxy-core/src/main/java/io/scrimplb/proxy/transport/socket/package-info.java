/**
 * The operating system's sockets: epoll or NIO, options and statistics of Linux, pipes, and the limit on open files.
 */
@NullMarked
package io.scrimplb.proxy.transport.socket;

import org.jspecify.annotations.NullMarked;
