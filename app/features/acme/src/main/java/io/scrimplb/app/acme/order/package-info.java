/**
 * Orders certificates from an ACME authority (RFC 8555) and shares them across the cluster. The entry point is {@link
 * AcmeService}. All state is confined to one thread; see {@link AcmeWorkers}.
 *
 * <ul>
 * <li>{@link WantedCertificates} selects the hosts from the applications' TLS routes. Clients cannot trigger an order.
 * <li>{@link RenewalSchedule} schedules renewals. {@link OrderLedger} schedules retries.
 * <li>{@link PreflightCheck} may raise an {@link Objection}, which delays an order as {@link Dispute} specifies.
 * <li>{@link CertificateOrders} starts each {@link AcmeOrder}, on the oldest load balancer only.
 * <li>{@link ActiveChallenges} lets every load balancer answer challenges. {@link DnsSolver} creates DNS-01 records.
 * <li>{@link CertificateSharing} replicates the {@link CertificateTable}.
 * <li>{@link CertificateStore} saves the certificates. {@link AcmeState} saves all other data.
 * <li>{@link CertificatePublisher} passes the certificates to the proxy.
 * </ul>
 */
@NullMarked
package io.scrimplb.app.acme.order;

import org.jspecify.annotations.NullMarked;
