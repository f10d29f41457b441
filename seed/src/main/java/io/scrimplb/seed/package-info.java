/**
 * Seeds: addresses through which a new member joins the cluster.
 *
 * <p>A {@link SeedProvider} reads seeds from one kind of source, such as a file or an S3 bucket. If load balancers may
 * also write to the source, the provider has a {@link SeedStore}, and a {@link SeedPublisher} keeps the load balancer's
 * own address in it up to date.
 *
 * <p>To add a provider:
 * <ol>
 *   <li>Write {@code provider/XyzSeedProvider} with a static {@code create}. {@code DnsSeedProvider} is an example that
 *       only reads, {@code HttpSeedProvider} one that also writes.
 *   <li>Add its type and its keys to {@code provider/SeedProviders}.
 *   <li>Describe its keys in {@code io.scrimplb.app.platform.config.ProviderSchema}, which checks the configuration and writes its
 *       reference page. {@code ProviderSchemaTest} fails until both know the same keys.
 *   <li>Add it to the table of providers in {@code app/docs/getting-started/more-machines.md}.
 * </ol>
 */
@NullMarked
package io.scrimplb.seed;

import org.jspecify.annotations.NullMarked;
