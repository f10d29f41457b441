/**
 * A virtual IP address that fails over between load balancers. The entry point is {@link
 * io.scrimplb.app.fleet.vip.VirtualIp}.
 *
 * <p>{@link io.scrimplb.app.fleet.vip.VipElection} chooses the holder, without I/O or a clock. {@link
 * io.scrimplb.app.fleet.vip.AddressProbe} checks whether the address is free on the network. {@link
 * io.scrimplb.app.fleet.vip.KernelAddresses} assigns it to the network interface, and {@link
 * io.scrimplb.app.fleet.vip.FloatingIpHook} moves a provider's floating IP.
 */
@NullMarked
package io.scrimplb.app.fleet.vip;

import org.jspecify.annotations.NullMarked;
