/**
 * The console: the page at {@code /} of a load balancer's admin address.
 *
 * <p>This package only hands out static files. They are in the resources of the same name, and the scripts among them
 * use nothing but the admin API, chiefly {@link io.scrimplb.app.monitoring.api}. There is no build step. Text from members, clients and
 * operators never becomes markup: the scripts only set text, and the policy of the page forbids inline scripts and
 * styles.
 */
@NullMarked
package io.scrimplb.app.monitoring.console;

import org.jspecify.annotations.NullMarked;
