/**
 * Status reports from backends to load balancers. A report gives the host's load and lists any draining or unresponsive
 * applications.
 *
 * <p>{@link io.scrimplb.app.routing.condition.ConditionReports} sends the reports. {@link
 * io.scrimplb.app.routing.condition.MemberConditions} applies them without rebuilding the routing table, and responds
 * with the number of requests in flight.
 */
@NullMarked
package io.scrimplb.app.routing.condition;

import org.jspecify.annotations.NullMarked;
