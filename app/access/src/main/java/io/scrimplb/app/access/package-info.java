/** Passwords, forward auth, OpenID Connect, bans and shared rate limits. {@link io.scrimplb.app.access.AccessModule} adds them to the program. */
@NullMarked
package io.scrimplb.app.access;

import org.jspecify.annotations.NullMarked;
