/**
 * Runs PHP scripts over FastCGI. {@link io.scrimplb.app.files.php.PhpServer} is the entry point.
 *
 * <p>php-fpm has few workers, so none of them should wait for a slow client. An {@code Upload} therefore collects the
 * whole request body before a {@code FastCgiExchange} contacts php-fpm, and a {@code ScriptResponse} stores the output
 * that the client has not read yet. Both keep their data in a {@code Spool}. These objects belong to one request, and
 * are used only on its event loop.
 */
@NullMarked
package io.scrimplb.app.files.php;

import org.jspecify.annotations.NullMarked;
