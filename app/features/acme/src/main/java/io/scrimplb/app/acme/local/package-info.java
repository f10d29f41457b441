/**
 * The built-in CA for local names such as {@code blog.localhost} and {@code nas.lan}.
 *
 * <p>{@link Root} writes the certificates. Its key is random, so it is independent of the cluster secret. {@link
 * RootTable} shares the root among the load balancers, and {@link LocalCa} uses it to issue and renew this load
 * balancer's certificates, which are neither shared nor saved.
 */
@NullMarked
package io.scrimplb.app.acme.local;

import org.jspecify.annotations.NullMarked;
