/**
 * How backends are doing. A backend measures the load of its host, and knows which of its applications drain or do not
 * answer ({@link io.scrimplb.app.routing.condition.ConditionReports}). A load balancer passes that on to the endpoints, without a
 * new routing table ({@link io.scrimplb.app.routing.condition.MemberConditions}), and answers how much it still has in flight.
 */
@NullMarked
package io.scrimplb.app.routing.condition;

import org.jspecify.annotations.NullMarked;
