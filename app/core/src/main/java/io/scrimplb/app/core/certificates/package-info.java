/**
 * The certificates that a load balancer shows to clients.
 *
 * <p>{@link CertificateRegistry} collects them from all sources and tells the proxy of each change.
 * {@link CertificateFileWatcher} brings the operator's PEM files and notices when they are replaced. The module {@code acme}
 * brings ordered ones. A self-signed certificate is made if there is no other. This package does not know the cluster
 * or how the proxy works.
 */
@NullMarked
package io.scrimplb.app.core.certificates;

import org.jspecify.annotations.NullMarked;
