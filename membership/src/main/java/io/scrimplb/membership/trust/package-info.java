/**
 * Lets members prove their identity to each other. Members with the cluster secret all derive the same certificate
 * authority from the secret, and use it to sign their own certificates. A join token contains a certificate issued by
 * that authority. This certificate limits what the backend may do. The secret is never sent in a handshake or message.
 */
@NullMarked
package io.scrimplb.membership.trust;

import org.jspecify.annotations.NullMarked;
