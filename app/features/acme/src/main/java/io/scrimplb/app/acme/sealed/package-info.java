/** The secrets that an operator enters. {@link NamedSecrets} saves them, and shares them with the other load balancers. */
@NullMarked
package io.scrimplb.app.acme.sealed;

import org.jspecify.annotations.NullMarked;
