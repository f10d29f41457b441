/** Replication of secrets. {@link SealedTable} encrypts the secret of each entry for the load balancer that receives it. */
@NullMarked
package io.scrimplb.app.acme.sealed;

import org.jspecify.annotations.NullMarked;
