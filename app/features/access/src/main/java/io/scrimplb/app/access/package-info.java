/**
 * Password and OpenID Connect logins, external authentication services, bans and cluster-wide rate limits. {@link
 * io.scrimplb.app.access.AccessModule} registers these features.
 */
@NullMarked
package io.scrimplb.app.access;

import org.jspecify.annotations.NullMarked;
