/**
 * Controls access to the cluster with a table of invitations, tokens, enrolled machines and revocations. The table
 * describes credentials but does not contain their secret parts. Load balancers always replicate it among themselves;
 * unlike the shared configuration, it is never kept in a database.
 */
@NullMarked
package io.scrimplb.app.platform.store.credentials;

import org.jspecify.annotations.NullMarked;
