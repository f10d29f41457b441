/**
 * Authenticates cluster members with certificates.
 *
 * <p>The cluster's certificate authority (CA) is derived from the cluster secret. A member that knows the secret can
 * therefore issue its own certificate. A backend with a join token uses the restricted certificate inside the token.
 * Authentication never sends the secret over the network.
 */
@NullMarked
package io.scrimplb.membership.trust;

import org.jspecify.annotations.NullMarked;
