/**
 * Who may get into the cluster: the invitations, tokens and machines that the load balancers know, and which of them are revoked. The list
 * holds no secret. It travels between load balancers also if the configuration is in a database.
 */
@NullMarked
package io.scrimplb.app.core.store.credentials;

import org.jspecify.annotations.NullMarked;
