/** Wildcard certificates that the operator sets up in the console, each with a DNS provider's token.
 *
 * <p>They are not part of the shared configuration, whose documents and history can be read through the API.
 */
@NullMarked
package io.scrimplb.app.acme.wildcard;

import org.jspecify.annotations.NullMarked;
