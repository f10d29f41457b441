/**
 * An address that one of several load balancers holds. {@link io.scrimplb.app.fleet.vip.VirtualIp} is the entry.
 *
 * <p>{@link io.scrimplb.app.fleet.vip.VipElection} decides who holds it, without I/O and clock.
 * {@link io.scrimplb.app.fleet.vip.AddressProbe} asks the network whether it is free. {@link io.scrimplb.app.fleet.vip.KernelAddresses} puts it on
 * the network interface, and {@link io.scrimplb.app.fleet.vip.FloatingIpHook} tells a provider.
 */
@NullMarked
package io.scrimplb.app.fleet.vip;

import org.jspecify.annotations.NullMarked;
