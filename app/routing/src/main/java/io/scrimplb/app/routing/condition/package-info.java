/**
 * Reporting of backend conditions. A backend reports the load of its host and which of its applications are draining or
 * unresponsive ({@link io.scrimplb.app.routing.condition.ConditionReports}). A load balancer applies the report to its
 * endpoints without rebuilding the routing table ({@link io.scrimplb.app.routing.condition.MemberConditions}), and
 * responds with the number of requests still in flight.
 */
@NullMarked
package io.scrimplb.app.routing.condition;

import org.jspecify.annotations.NullMarked;
