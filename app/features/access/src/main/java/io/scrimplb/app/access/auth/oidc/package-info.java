/**
 * The client side of OpenID Connect: the authorization code flow with PKCE.
 *
 * <p>{@link io.scrimplb.app.access.auth.oidc.Provider} talks to the provider on a worker. A load balancer keeps no
 * state about users: a {@link io.scrimplb.app.access.auth.oidc.LoginAttempt} is stored in the {@code state} parameter,
 * and a {@link io.scrimplb.app.access.auth.oidc.Session} in a cookie. {@link
 * io.scrimplb.app.access.auth.oidc.SessionKeys} encrypts both, so any load balancer can continue a login that was
 * started on another.
 */
@NullMarked
package io.scrimplb.app.access.auth.oidc;

import org.jspecify.annotations.NullMarked;
