/**
 * Controls access to the cluster by tracking invitations, tokens, enrolled machines and revocations. The credential
 * table contains no secrets. It is replicated directly between load balancers, even if the configuration is stored in a
 * database.
 */
@NullMarked
package io.scrimplb.app.core.store.credentials;

import org.jspecify.annotations.NullMarked;
